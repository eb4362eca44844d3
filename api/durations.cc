#include "api/durations.h"

#include <array>

#include "base/duration.h"
#include "base/str_append.h"

namespace gavel::api {
namespace {

using std::chrono::milliseconds;

constexpr std::chrono::hours duration_max{1'000};

void append_padded(std::string& out, std::int64_t number, unsigned width) {
    std::string digits = std::to_string(number);
    if (digits.size() < width) out.append(width - digits.size(), '0');
    out += digits;
}

struct Calendar {
    std::int64_t year;
    unsigned month, day, weekday;
    std::int64_t hour, minute, second, ms;
};

Calendar calendar(std::int64_t ms) {
    using namespace std::chrono;
    const sys_time<milliseconds> time{milliseconds(ms)};
    const auto days_since = floor<days>(time);
    const year_month_day date{days_since};
    const hh_mm_ss clock{time - days_since};
    return {static_cast<int>(date.year()),
            static_cast<unsigned>(date.month()),
            static_cast<unsigned>(date.day()),
            weekday{days_since}.c_encoding(),
            clock.hours().count(),
            clock.minutes().count(),
            clock.seconds().count(),
            clock.subseconds().count()};
}

// Of a number below 100.
std::string_view two_digits(std::int64_t number) {
    static constexpr auto pairs = [] {
        std::array<char, 200> all{};
        for (std::size_t i = 0; i < 100; ++i) {
            all.at(2 * i) = static_cast<char>('0' + i / 10);
            all.at(2 * i + 1) = static_cast<char>('0' + i % 10);
        }
        return all;
    }();
    return {&pairs.at(2 * static_cast<std::size_t>(number)), 2};
}

}  // namespace

std::optional<milliseconds> parse_duration(std::string_view text) {
    if (text == "0") return milliseconds(0);  // It is the same in every unit.
    const auto duration = read_duration(text, duration_max);
    if (!duration || !duration->is_exact) return std::nullopt;
    return duration->value;
}

std::string format_time(std::int64_t ms) {
    const auto at = calendar(ms);
    std::string text;
    text.reserve(24);
    append_padded(text, at.year, 4);
    str_append(text, "-", two_digits(at.month), "-", two_digits(at.day), "T",
                  two_digits(at.hour), ":", two_digits(at.minute), ":", two_digits(at.second), ".");
    append_padded(text, at.ms, 3);
    text += 'Z';
    return text;
}

std::string format_http_date(std::int64_t ms) {
    std::string text;
    append_http_date(text, ms);
    return text;
}

void append_http_date(std::string& onto, std::int64_t ms) {
    constexpr std::array<std::string_view, 7> weekdays{"Sun", "Mon", "Tue", "Wed",
                                                       "Thu", "Fri", "Sat"};
    constexpr std::array<std::string_view, 12> months{"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                                      "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
    const auto at = calendar(ms);
    str_append(onto, weekdays[at.weekday], ", ", two_digits(at.day), " ", months[at.month - 1],
                  " ");
    append_padded(onto, at.year, 4);
    str_append(onto, " ", two_digits(at.hour), ":", two_digits(at.minute), ":",
                  two_digits(at.second), " GMT");
}

}  // namespace gavel::api
