#include "api/durations.h"

#include <utility>

#include "base/duration.h"
#include "base/text_format.h"

namespace gavel::api {
namespace {

using std::chrono::milliseconds;

constexpr std::chrono::hours duration_max{10'000};

}  // namespace

std::optional<milliseconds> parse_duration(std::string_view text) {
    if (text == "0") return milliseconds(0);  // It is the same in every unit.
    const auto duration = read_duration(text, duration_max);
    if (!duration || !duration->is_exact) return std::nullopt;
    return duration->value;
}

namespace {

// Remembers the last time that it has formatted. All events of a batch have the same time, and so
// do the reads of a popular key.
class CachedTimeFormat {
public:
    explicit CachedTimeFormat(const char* format) : format_(format) {}

    const std::string& operator()(UtcTime time) {
        if (std::exchange(time_, time) != time) text_ = format_utc(time, format_);
        return text_;
    }

private:
    const char* format_;
    std::optional<UtcTime> time_;
    std::string text_;
};

}  // namespace

std::string format_time(std::int64_t ms) {
    thread_local CachedTimeFormat format("%E4Y-%m-%dT%H:%M:%E3SZ");
    return format(UtcTime(milliseconds(ms)));
}

std::string format_http_date(std::int64_t ms) {
    // The names are English, because the programs never leave the C locale.
    thread_local CachedTimeFormat format("%a, %d %b %E4Y %H:%M:%S GMT");
    return format(std::chrono::floor<std::chrono::seconds>(UtcTime(milliseconds(ms))));
}

void append_http_date(std::string& onto, std::int64_t ms) { onto += format_http_date(ms); }

}  // namespace gavel::api
