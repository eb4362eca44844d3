#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace gavel::api {

// A decimal number below 2^53 (what JSON carries without loss), without sign or leading zeros.
std::optional<std::uint64_t> parse_number(std::string_view text);

// "s123" <-> 123.
std::optional<std::uint64_t> parse_session_id(std::string_view text);
std::string session_id(std::uint64_t id);

// A member's number, 1 to 65535, in decimal.
std::optional<std::uint16_t> parse_member_id(std::string_view text);

}  // namespace gavel::api
