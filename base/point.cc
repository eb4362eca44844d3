#include "base/point.h"

#include <absl/strings/ascii.h>
#include <absl/time/time.h>

#include <algorithm>

#include "base/duration.h"
#include "base/text_format.h"

namespace gavel {
namespace {

constexpr std::size_t tag_name_bytes_max = 63;
constexpr std::chrono::days age_max{36'500};

bool is_ascii_digit(char c) { return c >= '0' && c <= '9'; }

// JSON carries a number below 2^53 exactly.
std::optional<std::uint64_t> read_revision(std::string_view text) {
    const auto number = parse_integer(text);
    const bool has_leading_zero = text.size() > 1 && text.front() == '0';
    return number && *number < 1ULL << 53U && !has_leading_zero ? number : std::nullopt;
}

std::optional<Point::Age> read_age(std::string_view text) {
    std::chrono::days days{0};
    if (const auto unit = text.find('d'); unit != std::string_view::npos) {
        const auto count = parse_integer<std::uint16_t>(text.substr(0, unit));
        if (!count || *count > age_max.count()) return std::nullopt;
        days = std::chrono::days(*count);
        text.remove_prefix(unit + 1);
        if (text.empty()) return Point::Age{days};
    }
    const auto rest = read_duration(text, age_max - days);
    if (!rest || !rest->is_exact) return std::nullopt;
    return Point::Age{days + rest->value};
}

std::optional<Point::Time> read_time(std::string_view text) {
    // Abseil alone would also accept blanks and years of any length.
    const auto is_visible = [](char c) { return c > ' '; };
    if (text.find('-') != 4 || !std::ranges::all_of(text, is_visible)) return std::nullopt;
    absl::Time time;
    if (!absl::ParseTime(absl::RFC3339_full, {text.data(), text.size()}, &time, nullptr))
        return std::nullopt;
    return Point::Time{absl::ToUnixMillis(time)};
}

}  // namespace

std::optional<Point> read_point(std::string_view text) {
    if (is_tag_name(text)) return Point{Point::Tag{std::string(text)}};
    if (text.empty() || !is_ascii_digit(text.front())) return std::nullopt;
    if (const auto revision = read_revision(text)) return Point{*revision};
    if (const auto age = read_age(text)) return Point{*age};
    if (const auto time = read_time(text)) return Point{*time};
    return std::nullopt;
}

bool is_tag_name(std::string_view text) {
    const auto is_allowed = [](unsigned char c) {
        return absl::ascii_isalnum(c) || c == '.' || c == '_' || c == '-';
    };
    return !text.empty() && text.size() <= tag_name_bytes_max &&
           absl::ascii_isalpha(static_cast<unsigned char>(text.front())) &&
           std::ranges::all_of(text, is_allowed);
}

}  // namespace gavel
