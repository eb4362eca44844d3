#include "api/durations.h"

#include "base/duration.h"
#include "base/text_format.h"

namespace gavel::api {
namespace {

using std::chrono::milliseconds;

constexpr std::chrono::hours duration_max{1'000};

}  // namespace

std::optional<milliseconds> parse_duration(std::string_view text) {
    if (text == "0") return milliseconds(0);  // It is the same in every unit.
    const auto duration = read_duration(text, duration_max);
    if (!duration || !duration->is_exact) return std::nullopt;
    return duration->value;
}

std::string format_time(std::int64_t ms) {
    return format_utc(UtcTime(milliseconds(ms)), "%E4Y-%m-%dT%H:%M:%E3SZ");
}

std::string format_http_date(std::int64_t ms) {
    // The names are English, because the programs never leave the C locale.
    return format_utc(UtcTime(milliseconds(ms)), "%a, %d %b %E4Y %H:%M:%S GMT");
}

void append_http_date(std::string& onto, std::int64_t ms) { onto += format_http_date(ms); }

}  // namespace gavel::api
