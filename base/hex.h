#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace gavel {

// Returns the lowest `digits` hexadecimal digits of the number, in lower case, with leading zeros.
std::string hex(std::uint64_t number, std::size_t digits = 16);
// Parses 1 to 16 digits of either case. Returns nothing if the text contains anything else.
std::optional<std::uint64_t> parse_hex(std::string_view text);
// Returns whether the text consists of digits that hex() writes.
bool is_lower_hex(std::string_view text);

// Encodes every byte but '/' and the unreserved characters (RFC 3986, section 2.3).
std::string percent_encode(std::string_view text);
// Decodes one layer of percent-encoding, and leaves '+' unchanged. Returns nothing if a '%' is not
// followed by two hexadecimal digits.
std::optional<std::string> percent_decode(std::string_view text);

}  // namespace gavel
