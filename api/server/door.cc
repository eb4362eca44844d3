#include "api/server/door.h"

#include <absl/strings/ascii.h>

#include <algorithm>

#include "api/text.h"

namespace gavel::api {
namespace {

bool all_are(std::string_view text, auto fits) {
    return std::all_of(text.begin(), text.end(), fits);
}

// Without the port; the brackets of an IPv6 address stay.
std::string_view without_port(std::string_view host) {
    if (host.starts_with('[')) return host.substr(0, host.find(']') + 1);
    return host.substr(0, host.find(':'));
}

bool is_ipv4(std::string_view host) {
    if (std::ranges::count(host, '.') != 3) return false;
    for (int i = 0; i < 4; ++i) {
        const std::string_view part = take_part(host, '.');
        const bool is_byte = part.size() < 3 || (part.size() == 3 && part <= "255");
        if (part.empty() || !is_byte || !all_are(part, is_digit)) return false;
    }
    return true;
}

bool is_bracketed_ipv6(std::string_view host) {
    if (host.size() < 4 || !host.starts_with('[') || !host.ends_with(']')) return false;
    const auto inner = host.substr(1, host.size() - 2);
    return inner.find_first_not_of("0123456789abcdefABCDEF:.") == std::string_view::npos &&
           inner.find(':') != std::string_view::npos;
}

// A field may hold any bytes, and an answer only UTF-8.
std::string host_as_text(std::string_view host) {
    std::string text(host.substr(0, 80));
    std::ranges::replace_if(
        text, [](char c) { return c < ' ' || c > '~'; }, '?');
    return text;
}

bool is_write(Method method) {
    return method != Method::get && method != Method::head && method != Method::options;
}

// RFC 6454: "scheme://host:port"; ours when the rest equals Host.
bool is_own_origin(std::string_view origin, std::string_view host) {
    const auto colon = origin.find("://");
    return colon != std::string_view::npos && lower(origin.substr(colon + 3)) == lower(host);
}

}  // namespace

bool is_host_allowed(std::string_view host, std::span<const std::string> names) {
    const std::string_view name = without_port(host);
    const auto port = host.substr(name.size());
    const bool port_fits = port.empty() || (port.front() == ':' && port.size() <= 6 &&
                                            all_are(port.substr(1), is_digit));
    if (!port_fits) return false;
    // Some clients send the zone of a link-local address.
    const std::size_t zone = name.ends_with(']') ? name.find('%') : std::string_view::npos;
    if (zone != std::string_view::npos)
        return is_bracketed_ipv6(std::string(name.substr(0, zone)) + ']');
    return is_ipv4(name) || is_in_any_case(name, "localhost") || is_bracketed_ipv6(name) ||
           std::any_of(names.begin(), names.end(),
                       [&](const std::string& each) { return is_in_any_case(name, lower(each)); });
}

std::optional<Problem> refuse(const Request& request, const DoorRules& rules) {
    const auto* host = request.header("host");
    if (host == nullptr && !request.http_1_0) {
        return Problem{ProblemCode::malformed_request, "the Host header is missing"};
    }
    if (host != nullptr && host->find(',') != std::string::npos) {
        return Problem{ProblemCode::malformed_request, "the request has more than one Host header"};
    }
    if (rules.checks_host && host != nullptr && !is_host_allowed(*host, rules.hosts)) {
        return Problem{ProblemCode::host_not_allowed,
                       "this listener does not accept the Host '" + host_as_text(*host) +
                           "'; use an IP address, localhost or the member's own name, or add the "
                           "name to --hosts. A "
                           "proxy should forward its client's Host header"};
    }
    const auto* origin = request.header("origin");
    if (origin != nullptr && is_write(request.method) &&
        !is_own_origin(*origin, host != nullptr ? *host : "") &&
        listed_origin(request, rules.origins).empty()) {
        return Problem{ProblemCode::origin_not_allowed,
                       "cross-origin writes are allowed only from the origins listed in --origins"};
    }
    const auto* expect = request.header("expect");
    if (expect != nullptr && lower(*expect) != "100-continue") {
        return Problem{ProblemCode::expectation_failed,
                       "the Expect header supports only 100-continue"};
    }
    return std::nullopt;
}

bool is_of_another_site(const Request& request) {
    // An image or a link comes without an Origin.
    const auto* site = request.header("sec-fetch-site");
    if (site != nullptr && *site != "same-origin" && *site != "none") return true;
    const auto* origin = request.header("origin");
    const auto* host = request.header("host");
    return origin != nullptr && !is_own_origin(*origin, host != nullptr ? *host : "");
}

bool is_origin(std::string_view text) {
    constexpr std::string_view mark = "://";
    const auto scheme_end = text.find(mark);
    if (scheme_end == std::string_view::npos) return false;
    const auto scheme = lower(text.substr(0, scheme_end));
    if (scheme != "http" && scheme != "https") return false;
    const auto authority = text.substr(scheme_end + mark.size());
    const auto host = without_port(authority);
    const auto port = authority.substr(host.size());
    const bool port_fits = port.empty() || (port.front() == ':' && port.size() >= 2 &&
                                            port.size() <= 6 && all_are(port.substr(1), is_digit));
    const bool named = !host.empty() && all_are(host, [](char c) {
        return is_digit(c) || (c >= 'a' && c <= 'z') || c == '-' || c == '.';
    });
    return port_fits && (named || is_bracketed_ipv6(host)) && lower(authority) == authority;
}

std::string_view listed_origin(const Request& request, std::span<const std::string> origins) {
    if (origins.empty()) return {};
    const auto* origin = request.header("origin");
    if (origin == nullptr) return {};
    if (std::ranges::count(origins, with_lower_case_scheme(*origin), with_lower_case_scheme) == 0)
        return {};
    return *origin;
}

void answer_preflight(std::string_view methods, Response& response) {
    // Without credentials "*" stands for every field but Authorization.
    response.add("Access-Control-Allow-Methods", methods);
    response.add("Access-Control-Allow-Headers", "*, Authorization");
    response.add("Access-Control-Max-Age", "600");
}

std::string_view given_request_id(const Request& request) {
    constexpr std::string_view others = "-_.:+/=@";
    const auto* id = request.header("x-request-id");
    if (id == nullptr || id->empty() || id->size() > 128) return {};
    const bool sane = std::all_of(id->begin(), id->end(), [&](char c) {
        return absl::ascii_isalnum(static_cast<unsigned char>(c)) ||
               others.find(c) != std::string_view::npos;
    });
    return sane ? std::string_view(*id) : std::string_view();
}

}  // namespace gavel::api
