#include "cli/saved_json.h"

#include <algorithm>
#include <string_view>

#include "base/utf8.h"
#include "cli/input.h"
#include "cli/json.h"

namespace gavel::cli {
namespace {

// None: half a character is missing.
std::optional<std::string> from_utf16(std::string_view bytes, bool is_big_endian) {
    if (bytes.size() % 2 != 0) return std::nullopt;
    const auto unit_at = [&](std::size_t at) -> char32_t {
        if (at == bytes.size()) return 0;
        const auto high = static_cast<unsigned char>(bytes[at + (is_big_endian ? 0 : 1)]);
        return high * 256U + static_cast<unsigned char>(bytes[at + (is_big_endian ? 1 : 0)]);
    };
    std::string text;
    for (std::size_t at = 0; at < bytes.size(); at += 2) {
        char32_t point = unit_at(at);
        if (point >= 0xD800 && point < 0xE000) {
            const char32_t low = unit_at(at += 2);
            if (point >= 0xDC00 || low < 0xDC00 || low >= 0xE000) return std::nullopt;
            point = 0x10000 + ((point - 0xD800) << 10U) + (low - 0xDC00);
        }
        append_utf8(text, point);
    }
    return text;
}

std::string place_of(std::string_view text, std::size_t at) {
    const std::string_view before = text.substr(0, at);
    const std::size_t line_begin = before.rfind('\n') + 1;
    return "line " + std::to_string(1 + std::ranges::count(before, '\n')) + ", column " +
           std::to_string(1 + count_characters(before.substr(line_begin)));
}

// Empty: nothing is wrong.
std::string what_is_wrong(std::string_view text) {
    for (std::size_t at = 0, length = 0; at < text.size(); at += length) {
        length = utf8_length(text.substr(at));
        if (length == 0) return "is not UTF-8 at " + place_of(text, at) + ": save it as UTF-8";
    }
    // An empty file has no place to name, so the member says what is missing.
    if (text.find_first_not_of(" \t\r\n") == std::string_view::npos) return "";
    const auto read = find_json_error(text);
    return read ? "is not JSON at " + place_of(text, std::max<std::size_t>(*read, 1) - 1) : "";
}

}  // namespace

std::string_view byte_order_mark(std::string_view bytes) {
    for (const std::string_view mark : {"\xEF\xBB\xBF", "\xFF\xFE", "\xFE\xFF"}) {
        if (bytes.starts_with(mark)) return mark;
    }
    return {};
}

// JSON begins with ASCII, so a zero byte tells UTF-16 also where there is no mark.
std::optional<std::string> as_utf8(std::string_view bytes) {
    const bool is_big = bytes.starts_with("\xFE\xFF") || bytes.starts_with('\0');
    const bool is_little = bytes.starts_with("\xFF\xFE") || (bytes.size() > 1 && bytes[1] == '\0');
    auto text = is_big || is_little ? from_utf16(bytes, is_big) : std::string(bytes);
    if (!text || text->find('\0') != std::string::npos) return std::nullopt;
    if (text->starts_with("\xEF\xBB\xBF")) text->erase(0, 3);
    return text;
}

std::optional<std::string> read_saved_json(const std::string& file, Complaint& complaint) {
    const auto bytes = read_input(file, complaint);
    if (!bytes) return std::nullopt;
    auto text = as_utf8(*bytes);
    const std::string wrong =
        text ? what_is_wrong(*text) : "is neither UTF-8 nor UTF-16: save it as UTF-8";
    if (wrong.empty()) return text;
    complaint.text = (file.empty() || file == "-" ? "standard input" : file) + ' ' + wrong;
    return std::nullopt;
}

}  // namespace gavel::cli
