#pragma once

#include <absl/strings/str_cat.h>

#include <concepts>
#include <string>
#include <string_view>

namespace gavel {

// Debian's Abseil has its own string_view, which the standard one does not convert to.
inline absl::string_view for_abseil(std::string_view text) { return {text.data(), text.size()}; }

inline auto for_abseil(std::integral auto number) { return number; }

// Appends texts and decimal numbers with one resize. No piece may point into `onto`.
template <class... Pieces>
void str_append(std::string& onto, const Pieces&... pieces) {
    absl::StrAppend(&onto, for_abseil(pieces)...);
}

}  // namespace gavel
