#include "api/consul/go_text.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <limits>
#include <optional>
#include <utility>

#include "api/http.h"
#include "base/hex.h"
#include "base/utf8.h"

namespace gavel::api::consul {
namespace {

std::string_view take_while(std::string_view& text, bool (*matches)(char)) {
    const auto size =
        static_cast<std::size_t>(std::ranges::find_if_not(text, matches) - text.begin());
    const auto taken = text.substr(0, size);
    text.remove_prefix(size);
    return taken;
}

std::optional<std::int64_t> nanoseconds_of(std::string_view unit) {
    constexpr std::int64_t second = 1'000'000'000;
    constexpr auto units =
        std::to_array<std::pair<std::string_view, std::int64_t>>({{"ns", 1},
                                                                  {"us", 1'000},
                                                                  {"\xC2\xB5s", 1'000},
                                                                  {"\xCE\xBCs", 1'000},
                                                                  {"ms", 1'000'000},
                                                                  {"s", second},
                                                                  {"m", 60 * second},
                                                                  {"h", 3'600 * second}});
    for (const auto& [name, nanoseconds] : units) {
        if (name == unit) return nanoseconds;
    }
    return std::nullopt;
}

// Returns false on overflow.
bool add_amount(std::int64_t& sum, std::string_view whole, std::string_view fraction,
                std::int64_t unit) {
    std::int64_t amount = 0;
    if (!whole.empty() && std::from_chars(whole.begin(), whole.end(), amount).ec != std::errc{})
        return false;
    // The loop starts at the last digit, so that no digit is rounded away before it has carried.
    std::int64_t part = 0;
    for (auto digit = fraction.rbegin(); digit != fraction.rend(); ++digit)
        part = (part + (*digit - '0') * unit) / 10;
    return !__builtin_mul_overflow(amount, unit, &amount) &&
           !__builtin_add_overflow(amount, part, &amount) &&
           !__builtin_add_overflow(sum, amount, &sum);
}

bool is_printable_point(char32_t point) {
    constexpr auto hidden = std::to_array<std::pair<char32_t, char32_t>>({{0, 0x1F},
                                                                          {0x7F, 0xA0},
                                                                          {0xAD, 0xAD},
                                                                          {0x1680, 0x1680},
                                                                          {0x2000, 0x200F},
                                                                          {0x2028, 0x202F},
                                                                          {0x205F, 0x206F},
                                                                          {0x3000, 0x3000},
                                                                          {0xE000, 0xF8FF},
                                                                          {0xFEFF, 0xFEFF}});
    return std::ranges::none_of(hidden, [point](const auto& range) {
        return point >= range.first && point <= range.second;
    });
}

}  // namespace

Result<std::chrono::nanoseconds, Unfit> parse_go_duration(std::string_view text) {
    const std::string whole_text = go_quoted(text);
    const auto invalid = [&] { return Unfit{"time: invalid duration " + whole_text}; };
    const bool is_negative = text.starts_with('-');
    if (is_negative || text.starts_with('+')) text.remove_prefix(1);
    if (text == "0") return std::chrono::nanoseconds(0);
    if (text.empty()) return invalid();

    std::int64_t sum = 0;
    while (!text.empty()) {
        const auto whole = take_while(text, is_digit);
        std::string_view fraction;
        if (text.starts_with('.')) {
            text.remove_prefix(1);
            fraction = take_while(text, is_digit);
        }
        if (whole.empty() && fraction.empty()) return invalid();
        const auto name = take_while(text, [](char c) { return c != '.' && !is_digit(c); });
        if (name.empty()) return Unfit{"time: missing unit in duration " + whole_text};
        const auto unit = nanoseconds_of(name);
        if (!unit)
            return Unfit{"time: unknown unit " + go_quoted(name) + " in duration " + whole_text};
        if (!add_amount(sum, whole, fraction, *unit)) return invalid();
    }
    return std::chrono::nanoseconds(is_negative ? -sum : sum);
}

std::string format_go_duration(std::chrono::seconds duration) {
    const auto seconds = duration.count();
    std::string text;
    if (seconds >= 3'600) text += std::to_string(seconds / 3'600) + 'h';
    if (seconds >= 60) text += std::to_string(seconds / 60 % 60) + 'm';
    return text + std::to_string(seconds % 60) + 's';
}

Result<std::uint64_t, Unfit> parse_go_number(std::string_view text) {
    std::uint64_t number = 0;
    const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
    if (error == std::errc{} && end == text.end()) return number;
    const char* why =
        error == std::errc::result_out_of_range ? "value out of range" : "invalid syntax";
    return Unfit{"strconv.ParseUint: parsing " + go_quoted(text) + ": " + why};
}

std::string go_quoted(std::string_view text) {
    constexpr std::string_view escaped = "\"\\\a\b\f\n\r\t\v";
    constexpr std::string_view letters = "\"\\abfnrtv";
    std::string quoted = "\"";
    while (!text.empty()) {
        const auto byte = static_cast<unsigned char>(text.front());
        const auto character = text.substr(0, std::max<std::size_t>(utf8_length(text), 1));
        std::size_t at = 0;
        if (const auto letter = escaped.find(text.front()); letter != std::string_view::npos) {
            quoted.append(1, '\\').append(1, letters[letter]);
        } else if (character.size() == 1 && (byte < 0x20 || byte >= 0x7F)) {
            quoted += "\\x" + hex(byte, 2);
        } else if (const char32_t point = next_code_point(character, at);
                   !is_printable_point(point)) {
            quoted += "\\u" + hex(point, 4);
        } else {
            quoted += character;
        }
        text.remove_prefix(character.size());
    }
    return quoted + '"';
}

bool is_printable(std::string_view text) {
    for (std::size_t at = 0; at < text.size();) {
        if (!is_printable_point(next_code_point(text, at))) return false;
    }
    return true;
}

}  // namespace gavel::api::consul
