#include "base/text_format.h"

#include <array>
#include <ctime>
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

std::string format_utc(std::chrono::sys_seconds time, const char* format) {
    const std::time_t seconds = time.time_since_epoch().count();
    std::tm parts{};
    ::gmtime_r(&seconds, &parts);
    std::array<char, 64> text{};
    return {text.data(), std::strftime(text.data(), text.size(), format, &parts)};
}

std::vector<std::string> split_list(std::string_view text) {
    constexpr std::string_view blanks = " \t\r\n";
    std::vector<std::string> entries;
    while (!text.empty()) {
        const auto comma = text.find(',');
        std::string& entry = entries.emplace_back(text.substr(0, comma));
        entry.erase(entry.find_last_not_of(blanks) + 1).erase(0, entry.find_first_not_of(blanks));
        text.remove_prefix(comma == std::string_view::npos ? text.size() : comma + 1);
    }
    return entries;
}

}  // namespace gavel
