#include "cli/client/points.h"

#include <absl/time/civil_time.h>
#include <absl/time/time.h>

#include <ctime>
#include <nlohmann/json.hpp>

#include "base/hex.h"
#include "base/point.h"
#include "cli/common/text.h"
#include "cli/runner.h"

namespace gavel::cli {
namespace {

std::string as_rfc3339(absl::Time time) {
    return absl::FormatTime("%E4Y-%m-%dT%H:%M:%E3SZ", time, absl::UTCTimeZone());
}

// Abseil silently takes a zone that has no file, such as TZ=JST-9, for UTC.
bool agrees_with_c_library(const absl::TimeZone& zone, absl::Time time) {
    const std::time_t seconds = absl::ToTimeT(time);
    std::tm local{};
    return ::localtime_r(&seconds, &local) != nullptr && local.tm_gmtoff == zone.At(time).offset;
}

// Accepts a date, which a time of day and an offset may follow, after a blank or a T.
std::string read_typed_time(const std::string& typed) {
    constexpr std::size_t date_bytes = 10;
    std::string text = typed;
    if (text.size() > date_bytes && text[date_bytes] == ' ') text[date_bytes] = 'T';
    const auto parse = [&text](const char* format, absl::Time& time) {
        return text.find('-') == 4 && absl::ParseTime(format, text, &time, nullptr);
    };
    absl::Time time;
    if (parse("%Y-%m-%dT%H:%M:%E*S %Ez", time) || parse("%Y-%m-%dT%H:%M %Ez", time))
        return as_rfc3339(time);
    if (!parse("%Y-%m-%dT%H:%M:%E*S", time) && !parse("%Y-%m-%dT%H:%M", time) &&
        !parse("%Y-%m-%d", time)) {
        throw UsageError{"'" + printable(typed) +
                         "' is not a revision, a time such as '2027-01-08 22:00', an age such as "
                         "12h, or the name of a tag"};
    }
    const absl::CivilSecond civil = absl::ToCivilSecond(time, absl::UTCTimeZone());
    const absl::TimeZone zone = absl::LocalTimeZone();
    const auto local = zone.At(civil);
    if (!agrees_with_c_library(zone, local.pre))
        throw UsageError{
            "the local time zone has no file; add an offset such as +01:00 to the time"};
    if (local.kind != absl::TimeZone::TimeInfo::UNIQUE) {
        throw UsageError{"the local clock skips or repeats '" + printable(typed) +
                         "'; add an offset such as +01:00"};
    }
    return as_rfc3339(local.pre + (time - absl::FromCivil(civil, absl::UTCTimeZone())));
}

}  // namespace

std::string point_for_api(const std::string& point) {
    if (read_point(point)) return point;
    return read_typed_time(point);
}

std::uint64_t resolve_point(const Context& context, const std::string& point,
                            const std::string& scope, bool is_prefix) {
    const std::string text = point_for_api(point);
    const auto parsed = read_point(text);
    if (parsed && std::holds_alternative<std::uint64_t>(parsed->value))
        return std::get<std::uint64_t>(parsed->value);
    const auto response =
        request(context, {.target = "/v1/revision?at=" + percent_encode(text) +
                                    (is_prefix ? "&prefix=" : "&key=") + percent_encode(scope)});
    if (!response.contains("revision") || !response["revision"].is_number_unsigned())
        throw CommandFailure("bad-answer: the response has no revision");
    const std::uint64_t revision = response["revision"];
    if (!is_tag_name(point)) {
        const bool is_age = parsed && std::holds_alternative<Point::Age>(parsed->value);
        context.say(point + (is_age ? " ago" : "") + " is revision " + std::to_string(revision));
    }
    return revision;
}

std::optional<std::uint64_t> resolve_point_if_given(const Context& context,
                                                    const std::optional<std::string>& point,
                                                    const std::string& scope, bool is_prefix) {
    if (!point) return std::nullopt;
    return resolve_point(context, *point, scope, is_prefix);
}

}  // namespace gavel::cli
