#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace gavel::tls {

// Without a byte-order mark, and turned from UTF-16. None: it is neither that nor free of zero
// bytes.
std::optional<std::string> as_utf8(std::string_view bytes);

}  // namespace gavel::tls
