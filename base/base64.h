#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace gavel {

// Opaque to clients; here, the name after which the next page starts, in base64url.
std::string encode_cursor(std::string_view after);
std::optional<std::string> decode_cursor(std::string_view cursor);

std::string base64(std::string_view bytes);
// None: it is not what base64() writes (RFC 4648, section 4), padding included.
std::optional<std::string> decode_base64(std::string_view text);

}  // namespace gavel
