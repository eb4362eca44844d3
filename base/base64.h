#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace gavel {

// Opaque to clients; here, the name after which the next page starts, in base64url.
std::string encode_cursor(std::string_view after);
std::optional<std::string> decode_cursor(std::string_view cursor);

// These two use the URL-safe alphabet without padding (RFC 4648, section 5). The decoder accepts
// only what the encoder writes.
std::string base64url(std::string_view bytes);
std::optional<std::string> decode_base64url(std::string_view text);

std::string base64(std::string_view bytes);
void append_base64(std::string& onto, std::string_view bytes);
// None: it is not what base64() writes (RFC 4648, section 4), padding included.
std::optional<std::string> decode_base64(std::string_view text);

}  // namespace gavel
