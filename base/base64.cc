#include "base/base64.h"

#include <cstdint>

namespace gavel {

namespace {

constexpr std::string_view base64_digits =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
constexpr std::string_view base64url_digits =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

std::string to_base64(std::string_view bytes, std::string_view digits, bool padded) {
    std::string text;
    text.reserve((bytes.size() + 2) / 3 * 4);
    for (std::size_t at = 0; at < bytes.size(); at += 3) {
        const auto group = bytes.substr(at, 3);
        std::uint32_t bits = 0;
        for (std::size_t i = 0; i < 3; ++i) {
            bits = bits << 8 | (i < group.size() ? static_cast<unsigned char>(group[i]) : 0U);
        }
        for (std::size_t i = 0; i < 4; ++i) {
            if (i <= group.size()) {
                text += digits[bits >> (18 - 6 * i) & 63U];
            } else if (padded) {
                text += '=';
            }
        }
    }
    return text;
}

// None: there is something else than digits. Bits that are left over are not looked at.
std::optional<std::string> from_base64(std::string_view text, std::string_view digits) {
    std::string bytes;
    bytes.reserve(text.size() * 3 / 4);
    std::uint32_t bits = 0;
    unsigned count = 0;
    for (const char c : text) {
        const auto digit = digits.find(c);
        if (digit == std::string_view::npos) return std::nullopt;
        bits = bits << 6U | static_cast<std::uint32_t>(digit);
        count += 6;
        if (count >= 8) {
            count -= 8;
            bytes += static_cast<char>(bits >> count & 0xFFU);
        }
    }
    return bytes;
}

}  // namespace

std::string base64(std::string_view bytes) { return to_base64(bytes, base64_digits, true); }

std::string encode_cursor(std::string_view after) {
    return to_base64(after, base64url_digits, false);
}

std::optional<std::string> decode_cursor(std::string_view cursor) {
    // This covers the longest key name together with a revision.
    constexpr std::size_t cursor_bytes_max = 4'096;
    if (cursor.empty() || cursor.size() > cursor_bytes_max) return std::nullopt;
    auto bytes = from_base64(cursor, base64url_digits);
    // One text per cursor: leftover bits must be what the encoder leaves.
    if (!bytes || encode_cursor(*bytes) != cursor) return std::nullopt;
    return bytes;
}

std::string base64url(std::string_view bytes) { return to_base64(bytes, base64url_digits, false); }

std::optional<std::string> decode_base64url(std::string_view text) {
    auto bytes = from_base64(text, base64url_digits);
    if (!bytes || base64url(*bytes) != text) return std::nullopt;
    return bytes;
}

std::optional<std::string> decode_base64(std::string_view text) {
    const auto end = text.find_last_not_of('=') + 1;
    auto bytes = from_base64(text.substr(0, end), base64_digits);
    if (!bytes || base64(*bytes) != text) return std::nullopt;
    return bytes;
}

}  // namespace gavel
