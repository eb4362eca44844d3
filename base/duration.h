#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

namespace gavel {

struct ParsedDuration {
    std::chrono::milliseconds value{};  // This is rounded to the nearest millisecond.
    // Every number is written as 15 or 1.5, has at most three decimals and needed no rounding.
    bool is_exact{};
};

// Parses numbers with the units ms, s, m and h, and adds them up: "250ms", "1.5s", "1m30s". Returns
// nothing if the text is not a duration or exceeds `longest`.
std::optional<ParsedDuration> read_duration(std::string_view text,
                                            std::chrono::milliseconds longest);

// Returns "250ms" below one second, and otherwise "15s" or "12.345s". The CLI hides this function
// with its own, which also uses minutes and hours.
std::string format_duration(std::chrono::milliseconds duration);

}  // namespace gavel
