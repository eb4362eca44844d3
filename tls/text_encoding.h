#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace gavel::tls {

// Converts UTF-16 to UTF-8 and removes a byte-order mark. Returns nothing if the text is invalid
// UTF-16 or contains a NUL character.
std::optional<std::string> as_utf8(std::string_view bytes);

}  // namespace gavel::tls
