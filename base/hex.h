#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace gavel {

// The lowest `digits` hexadecimal digits of the number, in lower case, with leading zeros.
std::string hex(std::uint64_t number, std::size_t digits = 16);
// Reads 1 to 16 digits of either case. None: the text holds anything else.
std::optional<std::uint64_t> parse_hex(std::string_view text);
// Whether the text consists of digits that hex() writes.
bool is_lower_hex(std::string_view text);

// Encodes every byte but '/' and the unreserved characters (RFC 3986, section 2.3).
std::string percent_encode(std::string_view text);
// Undoes percent-encoding, once. None: a '%' lacks its two digits. '+' stays '+'.
std::optional<std::string> percent_decode(std::string_view text);

}  // namespace gavel
