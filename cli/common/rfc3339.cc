#include "cli/common/rfc3339.h"

#include "base/text_format.h"

namespace gavel::cli {

namespace {

constexpr const char* rfc3339_in_seconds = "%E4Y-%m-%dT%H:%M:%SZ";
constexpr const char* rfc3339_in_milliseconds = "%E4Y-%m-%dT%H:%M:%E3SZ";

}  // namespace

std::optional<std::chrono::system_clock::time_point> parse_rfc3339(std::string_view text) {
    using namespace std::chrono;
    const bool has_fraction = text.find('.') != std::string_view::npos;
    const auto time = parse_utc(text, has_fraction ? rfc3339_in_milliseconds : rfc3339_in_seconds);
    // The clock counts nanoseconds in 64 bits.
    if (!time || *time < UtcTime() || *time >= sys_days(2262y / January / 1)) return std::nullopt;
    return *time;
}

std::string write_rfc3339(std::chrono::sys_seconds time) {
    return format_utc(time, rfc3339_in_milliseconds);
}

}  // namespace gavel::cli
