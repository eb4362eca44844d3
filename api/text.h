#pragma once

#include <algorithm>
#include <string_view>

// These functions cut the texts of a request without copying them.
namespace gavel::api {

inline constexpr std::string_view json_blanks = " \t\r\n";

inline std::string_view trimmed(std::string_view text, std::string_view blanks = " \t") {
    text.remove_prefix(std::min(text.find_first_not_of(blanks), text.size()));
    return text.substr(0, text.find_last_not_of(blanks) + 1);
}

// Returns the text before the first separator, and removes both from `rest`.
inline std::string_view take_part(std::string_view& rest, char separator) {
    const std::string_view part = rest.substr(0, rest.find(separator));
    rest.remove_prefix(std::min(part.size() + 1, rest.size()));
    return part;
}

}  // namespace gavel::api
