#pragma once

#include <chrono>
#include <optional>
#include <string_view>

namespace gavel {

struct WrittenDuration {
    std::chrono::milliseconds value{};  // Rounded to the nearest millisecond.
    // Every number is written as 15 or 1.5, has at most three decimals and needed no rounding.
    bool is_exact{};
};

// Reads numbers with the units ms, s, m and h, and adds them up: "250ms", "1.5s", "1m30s". None:
// the text is no duration, or it is longer than `longest`.
std::optional<WrittenDuration> read_duration(std::string_view text,
                                             std::chrono::milliseconds longest);

}  // namespace gavel
