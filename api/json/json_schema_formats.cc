#include "api/json/json_schema_formats.h"

#include <arpa/inet.h>

#include <algorithm>
#include <charconv>
#include <string>
#include <vector>

#include "api/json/uri.h"
#include "base/text_format.h"

namespace gavel::api {
namespace {

unsigned digits_at(std::string_view text, std::size_t at, std::size_t count = 2) {
    unsigned number = 0;
    std::from_chars(text.data() + at, text.data() + at + count, number);
    return number;
}

bool is_calendar_day(std::string_view date) {
    return parse_utc(date.substr(0, 10), "%E4Y-%m-%d").has_value();
}

// A leap second is the last second of a day in UTC.
bool has_possible_second(std::string_view time) {
    if (digits_at(time, 6) < 60) return true;
    constexpr unsigned day = 24 * 60;
    const auto minutes = [&](std::size_t at) {
        return digits_at(time, at) * 60 + digits_at(time, at + 3);
    };
    const std::size_t sign = time.find_first_of("+-");
    const unsigned offset = sign == std::string_view::npos ? 0 : minutes(sign + 1);
    return (minutes(0) + (time.contains('-') ? offset : day - offset)) % day == day - 1;
}

bool is_possible_moment(std::string_view text) {
    return is_calendar_day(text) && has_possible_second(text.substr(11));
}

template <int family>
bool is_ip_address(std::string_view text) {
    in6_addr address{};
    return !text.contains('\0') && ::inet_pton(family, std::string(text).c_str(), &address) == 1;
}

bool has_length_of_host(std::string_view text) { return text.size() <= 253; }

// RFC 5321, section 4.1.3.
bool has_valid_address_literal(std::string_view email) {
    if (!email.ends_with(']')) return true;
    email.remove_suffix(1);
    const auto literal = email.substr(email.rfind('[') + 1);
    return literal.starts_with("IPv6:") ? is_ip_address<AF_INET6>(literal.substr(5))
                                        : is_ip_address<AF_INET>(literal);
}

bool is_uri_reference(std::string_view text) { return Uri::split(text).is_valid(); }

bool is_absolute_uri(std::string_view text) {
    const Uri uri = Uri::split(text);
    return uri.scheme && uri.is_valid();
}

std::vector<StringFormat> enforced_formats() {
    const auto whole = [](const std::string& text) {
        return Pattern::compile("^(?:" + text + ")$", Pattern::Syntax::extended).value();
    };
    const std::string date = R"(\d{4}-\d\d-\d\d)";
    const std::string clock = R"(([01]\d|2[0-3]):[0-5]\d)";
    const std::string time = clock + R"(:([0-5]\d|60)(\.\d+)?([Zz]|[+-])" + clock + ')';
    // RFC 3339 requires the offset, but TOML, Pydantic and .NET write local times without one.
    const std::string date_time = date + "[Tt ]" + time + '?';
    const std::string duration =
        R"(P(?!$)((\d+Y)?(\d+M)?(\d+D)?(T(?!$)(\d+H)?(\d+M)?(\d+(\.\d+)?S)?)?|\d+W))";
    const std::string label = "[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?";
    const std::string host = label + R"((\.)" + label + ")*";
    const std::string atom = R"([\w!#$%&'*+/=?^`{|}~-]+)";
    const std::string mailbox = '(' + atom + R"((\.)" + atom + R"x()*|"([ !#-\[\]-~]|\\[ -~])*"))x";
    return {
        {"date", "2027-01-31", whole(date), is_calendar_day},
        {"time", "22:00:00Z", whole(time), has_possible_second},
        {"date-time", "2027-01-31T22:00:00Z", whole(date_time), is_possible_moment},
        {"duration", "P1DT12H", whole(duration)},
        {"email", "ann@example.com", whole(mailbox + "@(" + host + R"(|\[[\w:.]+\]))"),
         has_valid_address_literal},
        {"hostname", "db.example.com", whole(host + R"(\.?)"), has_length_of_host},
        {"ipv4", "192.0.2.1", {}, is_ip_address<AF_INET>},
        {"ipv6", "2001:db8::1", {}, is_ip_address<AF_INET6>},
        {"uri", "https://example.com/a%20b", {}, is_absolute_uri, 2},
        {"uri-reference", "../a%20b", {}, is_uri_reference, 2},
        {"uuid", "3e4666bf-d5e5-4aa7-b8ce-cefe41c7568a",
         whole(R"([\dA-Fa-f]{8}(-[\dA-Fa-f]{4}){3}-[\dA-Fa-f]{12})")},
        {"json-pointer", "/servers/0", whole("(/([^/~]|~[01])*)*")},
        {"regex", "^[a-z]+$", {}, Pattern::may_be_valid, 40},
    };
}

}  // namespace

const StringFormat* find_string_format(std::string_view name) {
    static const std::vector<StringFormat> formats = enforced_formats();
    const auto found = std::ranges::find(formats, name, &StringFormat::name);
    return found == formats.end() ? nullptr : &*found;
}

}  // namespace gavel::api
