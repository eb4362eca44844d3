#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace gavel {

// Truncates UTF-8 text to `columns` characters. If it was longer, the last one is an ellipsis.
std::string shorten(std::string_view text, std::size_t columns);

// Formats a size for people, such as "1.5 MiB".
std::string size_text(std::uint64_t bytes);

}  // namespace gavel
