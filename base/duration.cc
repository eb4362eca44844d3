#include "base/duration.h"

#include <charconv>
#include <cmath>
#include <cstdint>

namespace gavel {

namespace {

// Returns 0 for an unknown unit.
std::int64_t milliseconds_in(std::string_view unit) {
    if (unit == "ms") return 1;
    if (unit == "s") return 1'000;
    if (unit == "m") return 60'000;
    return unit == "h" ? 3'600'000 : 0;
}

// Removes the leading run of these characters from the text, and returns it.
std::string_view take_run(std::string_view& text, std::string_view characters) {
    const auto run = text.substr(0, text.find_first_not_of(characters));
    text.remove_prefix(run.size());
    return run;
}

bool has_plain_decimals(std::string_view number) {
    const auto point = number.find('.');
    if (point == std::string_view::npos) return true;
    const auto decimals = number.size() - point - 1;
    return point > 0 && decimals >= 1 && decimals <= 3;
}

}  // namespace

std::optional<ParsedDuration> read_duration(std::string_view text,
                                            std::chrono::milliseconds longest) {
    double total_ms = 0;
    bool is_exact = true;
    do {
        const auto number = take_run(text, "0123456789.");
        const auto unit_ms = milliseconds_in(take_run(text, "hms"));
        double amount = 0;
        const char* const end = number.data() + number.size();
        const auto parsed = std::from_chars(number.data(), end, amount, std::chars_format::fixed);
        if (parsed.ec != std::errc{} || parsed.ptr != end || unit_ms == 0) return std::nullopt;
        total_ms += amount * static_cast<double>(unit_ms);
        if (std::round(total_ms) > static_cast<double>(longest.count())) return std::nullopt;
        // A thousandth of any larger unit is a whole number of milliseconds.
        const bool is_whole = unit_ms > 1 || amount == std::floor(amount);
        is_exact = is_exact && is_whole && has_plain_decimals(number);
    } while (!text.empty());
    return ParsedDuration{std::chrono::milliseconds(std::llround(total_ms)), is_exact};
}

std::string format_duration(std::chrono::milliseconds duration) {
    const auto ms = duration.count();
    if (ms == 0) return "0s";
    if (ms > -1'000 && ms < 1'000) return std::to_string(ms) + "ms";
    std::string text = std::to_string(ms / 1'000);
    if (const auto rest = (ms < 0 ? -ms : ms) % 1'000; rest != 0) {
        text += '.';
        text += std::to_string(1'000 + rest).substr(1);  // This keeps the leading zeros.
        text.erase(text.find_last_not_of('0') + 1);
    }
    return text + 's';
}

}  // namespace gavel
