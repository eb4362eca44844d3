#include "base/text_format.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_split.h>
#include <absl/time/time.h>

#include <array>
#include <sstream>

#include "base/utf8.h"

namespace gavel {

std::string shorten(std::string_view text, std::size_t columns) {
    if (count_characters(text) <= columns) return std::string(text);
    std::string cut;
    std::size_t characters = 0;
    for (const char c : text) {
        if (starts_character(c) && ++characters == columns) break;
        cut += c;
    }
    return cut + "…";
}

std::string size_text(std::uint64_t bytes) {
    constexpr std::array units{"B", "KiB", "MiB", "GiB", "TiB"};
    auto value = static_cast<double>(bytes);
    std::size_t unit = 0;
    for (; value >= 1024 && unit + 1 < units.size(); ++unit) value /= 1024;
    std::ostringstream text;
    text.precision(unit == 0 || value >= 100 ? 0 : 1);
    text << std::fixed << value << ' ' << units.at(unit);
    return text.str();
}

std::string count_text(std::uint64_t count, const std::string& noun) {
    return std::to_string(count) + ' ' + noun + (count == 1 ? "" : "s");
}

std::string format_utc(UtcTime time, const char* format) {
    return absl::FormatTime(format, absl::FromUnixMillis(time.time_since_epoch().count()),
                            absl::UTCTimeZone());
}

std::optional<UtcTime> parse_utc(std::string_view text, const char* format) {
    absl::Time parsed;
    if (!absl::ParseTime(format, {text.data(), text.size()}, &parsed, nullptr)) return std::nullopt;
    const UtcTime time(absl::ToChronoMilliseconds(parsed - absl::UnixEpoch()));
    return format_utc(time, format) == text ? std::optional(time) : std::nullopt;
}

std::vector<std::string> split_list(std::string_view text) {
    if (text.empty()) return {};
    std::vector<std::string> entries =
        absl::StrSplit(absl::string_view(text.data(), text.size()), ',');
    if (entries.back().empty()) entries.pop_back();  // The list may end with a comma.
    for (std::string& entry : entries) absl::StripAsciiWhitespace(&entry);
    return entries;
}

}  // namespace gavel
