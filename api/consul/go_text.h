#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include "api/names.h"
#include "base/result.h"

// Texts as Go reads and writes them. Consul's clients send these forms, and match on these errors.
namespace gavel::api::consul {

// "1m30s", "2.978867292s", "-1h", "0".
Result<std::chrono::nanoseconds, Unfit> parse_go_duration(std::string_view text);
// Of whole seconds: "10s", "24h0m0s".
std::string format_go_duration(std::chrono::seconds duration);

// Digits alone, up to 2^64 - 1.
Result<std::uint64_t, Unfit> parse_go_number(std::string_view text);

// In double quotes, with escapes for what could end them or cannot be printed.
std::string go_quoted(std::string_view text);
// Of UTF-8: it has no control, format or private character, and no blank but that of ASCII.
bool is_printable(std::string_view text);

}  // namespace gavel::api::consul
