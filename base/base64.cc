#include "base/base64.h"

#include <absl/strings/escaping.h>

namespace gavel {

std::string base64(std::string_view bytes) {
    return absl::Base64Escape({bytes.data(), bytes.size()});
}

std::string base64url(std::string_view bytes) {
    return absl::WebSafeBase64Escape({bytes.data(), bytes.size()});
}

// Abseil also accepts white space and other padding, so both decoders encode their result again.
std::optional<std::string> decode_base64(std::string_view text) {
    std::string bytes;
    if (!absl::Base64Unescape({text.data(), text.size()}, &bytes)) return std::nullopt;
    if (base64(bytes) != text) return std::nullopt;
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
