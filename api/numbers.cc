#include "api/numbers.h"

#include <charconv>
#include <limits>

namespace gavel::api {

std::optional<std::uint64_t> parse_number(std::string_view text) {
    if (text.empty() || text.size() > 16 || (text.size() > 1 && text[0] == '0')) {
        return std::nullopt;
    }
    std::uint64_t number = 0;
    const auto end = std::from_chars(text.begin(), text.end(), number).ptr;
    if (end != text.end() || number >= 1ULL << 53U) return std::nullopt;
    return number;
}

std::optional<std::uint64_t> parse_session_id(std::string_view text) {
    if (!text.starts_with('s')) return std::nullopt;
    return parse_number(text.substr(1));
}

std::string session_id(std::uint64_t id) {
    char digits[24] = {'s'};
    const auto end = std::to_chars(digits + 1, digits + sizeof(digits), id).ptr;
    return {digits, end};
}

std::optional<std::uint16_t> parse_member_id(std::string_view text) {
    const auto number = parse_number(text);
    if (!number || *number == 0 || *number > std::numeric_limits<std::uint16_t>::max()) {
        return std::nullopt;
    }
    return static_cast<std::uint16_t>(*number);
}

}  // namespace gavel::api
