#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace gavel {

// Returns the length in bytes of the first character (RFC 3629, section 4), or 0 if the text is
// empty or does not begin with valid UTF-8.
std::size_t utf8_length(std::string_view text);
bool valid_utf8(std::string_view text);

inline constexpr std::string_view utf8_byte_order_mark = "\xEF\xBB\xBF";

// Returns the text of a file without its byte-order mark, or nothing if it is not UTF-8 or contains
// NUL. In that case, `not_utf8_text` completes a sentence that begins with the file's name.
std::optional<std::string> as_utf8(std::string_view bytes);
inline constexpr const char* not_utf8_text = "is not UTF-8 text; save it as UTF-8";

// Returns whether a text may be cut before this byte.
inline bool starts_character(char byte) {
    return (static_cast<unsigned char>(byte) & 0xC0U) != 0x80U;
}
std::size_t count_characters(std::string_view text);

// Returns whether `text` begins with a C0, DEL or C1 control character. These can control a
// terminal or forge a log line.
bool begins_with_control(std::string_view text);

// Decodes the character at `at` in valid UTF-8, and advances `at` past it.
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
