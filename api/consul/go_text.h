#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include "api/names.h"
#include "base/result.h"

// These functions parse and format text as Go does. Consul's clients send these forms and match on
// these errors.
namespace gavel::api::consul {

// Accepts texts such as "1m30s", "2.978867292s", "-1h" and "0".
Result<std::chrono::nanoseconds, Unfit> parse_go_duration(std::string_view text);
// Returns a text such as "10s" or "24h0m0s".
std::string format_go_duration(std::chrono::seconds duration);

// Accepts only digits, up to 2^64 - 1.
Result<std::uint64_t, Unfit> parse_go_number(std::string_view text);

// Puts the text in double quotes, and escapes quotes, backslashes and unprintable characters.
std::string go_quoted(std::string_view text);
// Returns whether UTF-8 text has no control, format or private-use characters, and no spaces
// outside ASCII.
bool is_printable(std::string_view text);

}  // namespace gavel::api::consul
