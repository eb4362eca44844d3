#include "base/text_format.h"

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

}  // namespace gavel
