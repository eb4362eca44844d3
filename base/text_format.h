#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace gavel {

// At most `columns` characters of UTF-8, the last one an ellipsis if something was cut.
std::string shorten(std::string_view text, std::size_t columns);

// "1.5 MiB"
std::string size_text(std::uint64_t bytes);

}  // namespace gavel
