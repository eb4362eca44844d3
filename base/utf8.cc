#include "base/utf8.h"

#include <algorithm>
#include <boost/locale/utf.hpp>
#include <cstdint>
#include <cstring>
#include <iterator>

namespace gavel {

namespace utf = boost::locale::utf;

std::size_t utf8_length(std::string_view text) {
    auto next = text.begin();
    const utf::code_point point = utf::utf_traits<char>::decode(next, text.end());
    if (point == utf::illegal || point == utf::incomplete) return 0;
    return static_cast<std::size_t>(next - text.begin());
}

bool valid_utf8(std::string_view text) {
    // Most text is ASCII, which this checks eight bytes at a time.
    for (std::uint64_t word = 0; text.size() >= sizeof word; text.remove_prefix(sizeof word)) {
        std::memcpy(&word, text.data(), sizeof word);
        if ((word & 0x8080'8080'8080'8080) != 0) break;
    }
    while (!text.empty()) {
        const auto length = static_cast<unsigned char>(text[0]) < 0x80 ? 1 : utf8_length(text);
        if (length == 0) return false;
        text.remove_prefix(length);
    }
    return true;
}

std::optional<std::string> as_utf8(std::string_view bytes) {
    if (!valid_utf8(bytes) || bytes.contains('\0')) return std::nullopt;
    if (bytes.starts_with(utf8_byte_order_mark)) bytes.remove_prefix(utf8_byte_order_mark.size());
    return std::string(bytes);
}

std::size_t count_characters(std::string_view text) {
    return static_cast<std::size_t>(std::count_if(text.begin(), text.end(), starts_character));
}

bool begins_with_control(std::string_view text) {
    if (text.empty()) return false;
    const auto first = static_cast<unsigned char>(text[0]);
    if (first < 0x20 || first == 0x7F) return true;
    return first == 0xC2 && utf8_length(text) == 2 && static_cast<unsigned char>(text[1]) < 0xA0;
}

void append_utf8(std::string& out, char32_t point) {
    utf::utf_traits<char>::encode(point, std::back_inserter(out));
}

}  // namespace gavel
