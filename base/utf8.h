#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace gavel {

// The length in bytes of the character that `text` begins with (RFC 3629, section 4). 0: the text
// is empty, or its first bytes are no UTF-8.
std::size_t utf8_length(std::string_view text);
bool valid_utf8(std::string_view text);

// Whether a text may be cut before this byte.
inline bool starts_character(char byte) {
    return (static_cast<unsigned char>(byte) & 0xC0U) != 0x80U;
}
std::size_t count_characters(std::string_view text);

// Whether `text` begins with a character of C0, DEL or C1: those can drive a terminal or forge a
// line.
bool begins_with_control(std::string_view text);

// Decodes the character at `at` of valid UTF-8, and moves `at` behind it.
inline char32_t next_code_point(std::string_view text, std::size_t& at) {
    const auto first = static_cast<unsigned char>(text[at++]);
    if (first < 0x80) return first;
    const int more = first >= 0xF0 ? 3 : first >= 0xE0 ? 2 : 1;
    char32_t c = first & (0x3FU >> more);
    for (int i = 0; i < more && at < text.size(); ++i) {
        c = c << 6U | (static_cast<unsigned char>(text[at++]) & 0x3FU);
    }
    return c;
}

void append_utf8(std::string& out, char32_t point);

}  // namespace gavel
