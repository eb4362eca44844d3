#include "base/base64.h"

#include <absl/strings/escaping.h>

namespace gavel {

std::string base64(std::string_view bytes) {
    return absl::Base64Escape({bytes.data(), bytes.size()});
}

// Pieces that stay in the processor's cache save a second copy of a large value.
void append_base64(std::string& onto, std::string_view bytes) {
    constexpr std::size_t piece_bytes = 3 * 4'096;
    thread_local std::string encoded;
    for (std::size_t at = 0; at < bytes.size(); at += piece_bytes) {
        const std::string_view piece = bytes.substr(at, piece_bytes);
        absl::Base64Escape({piece.data(), piece.size()}, &encoded);
        onto += encoded;
    }
}

std::string base64url(std::string_view bytes) {
    return absl::WebSafeBase64Escape({bytes.data(), bytes.size()});
}

// Abseil also accepts white space and other padding, so both decoders encode their result again.
// The last group is enough here, because the right length then leaves no place for anything else.
std::optional<std::string> decode_base64(std::string_view text) {
    std::string bytes;
    if (!absl::Base64Unescape({text.data(), text.size()}, &bytes)) return std::nullopt;
    const std::size_t groups = (bytes.size() + 2) / 3;
    const auto last_group = std::string_view(bytes).substr(groups == 0 ? 0 : 3 * (groups - 1));
    if (text.size() != 4 * groups || !text.ends_with(base64(last_group))) return std::nullopt;
    return bytes;
}

std::optional<std::string> decode_base64url(std::string_view text) {
    std::string bytes;
    if (!absl::WebSafeBase64Unescape({text.data(), text.size()}, &bytes)) return std::nullopt;
    if (base64url(bytes) != text) return std::nullopt;
    return bytes;
}

std::string encode_cursor(std::string_view after) { return base64url(after); }

std::optional<std::string> decode_cursor(std::string_view cursor) {
    // This covers the longest key name together with a revision.
    constexpr std::size_t cursor_bytes_max = 4'096;
    if (cursor.empty() || cursor.size() > cursor_bytes_max) return std::nullopt;
    return decode_base64url(cursor);
}

}  // namespace gavel
