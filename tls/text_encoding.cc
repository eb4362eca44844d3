#include "tls/text_encoding.h"

#include "base/utf8.h"

namespace gavel::tls {
namespace {

// Returns nothing if a character is incomplete.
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

}  // namespace

// JSON and PEM begin with ASCII, so a zero byte identifies UTF-16 even without a byte-order mark.
std::optional<std::string> as_utf8(std::string_view bytes) {
    const bool is_big = bytes.starts_with("\xFE\xFF") || bytes.starts_with('\0');
    const bool is_little = bytes.starts_with("\xFF\xFE") || (bytes.size() > 1 && bytes[1] == '\0');
    auto text = is_big || is_little ? from_utf16(bytes, is_big) : std::string(bytes);
    if (!text || text->find('\0') != std::string::npos) return std::nullopt;
    if (text->starts_with("\xEF\xBB\xBF")) text->erase(0, 3);
    return text;
}

}  // namespace gavel::tls
