#pragma once

#include <charconv>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace gavel {

// Truncates UTF-8 text to `columns` characters. If it was longer, the last one is an ellipsis.
std::string shorten(std::string_view text, std::size_t columns);

// Formats a size for people, such as "1.5 MiB".
std::string size_text(std::uint64_t bytes);

// Formats a count with a noun that has a regular plural, such as "1 key" or "2 keys".
std::string count_text(std::uint64_t count, const std::string& noun);

using UtcTime = std::chrono::sys_time<std::chrono::milliseconds>;

// Formats a time in UTC. The format is that of absl::FormatTime().
std::string format_utc(UtcTime time, const char* format);
// Accepts only what format_utc() writes with the same format.
std::optional<UtcTime> parse_utc(std::string_view text, const char* format);

// Joins a range of strings. Empty strings at its beginning are left out.
template <class Strings>
std::string join_list(const Strings& entries, std::string_view separator = ", ") {
    std::string text;
    for (const auto& entry : entries) text.append(text.empty() ? "" : separator).append(entry);
    return text;
}

// Splits a comma-separated list into its entries, without surrounding whitespace.
std::vector<std::string> split_list(std::string_view text);

// Returns nothing unless the whole text is a decimal integer that fits the type.
template <class Integer = std::uint64_t>
std::optional<Integer> parse_integer(std::string_view text) {
    Integer number{};
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
    return number;
}

}  // namespace gavel
