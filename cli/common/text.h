#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/text_format.h"

namespace gavel::cli {

// Safe for a terminal: control characters, those of C1 (U+0080 to U+009F) as well, and bytes that
// are no UTF-8 become escapes such as \n or \x1b.
std::string printable(std::string_view text);

// Appends printable(text), and returns its width.
std::size_t append_printable(std::string& out, std::string_view text);

// Returns shorten(printable(text), columns), for which it reads at most bytes_for_columns().
std::string printable_start(std::string_view text, std::size_t columns);
constexpr std::size_t bytes_for_columns(std::size_t columns) { return 4 * (columns + 1); }

// How many characters (code points) a UTF-8 text shows.
std::size_t width(std::string_view text);

// The candidate that takes the fewest edits to reach from `word`; empty when none is near.
std::string nearest(std::string_view word, const std::vector<std::string>& candidates);

// Lines that are wider are broken at blanks, and go on indented if they began so. 0: any width.
std::string wrapped(std::string_view text, std::size_t columns);

// Removes leading and trailing whitespace.
std::string trimmed(std::string text);

// With A to Z as a to z, and nothing else changed.
std::string lower(std::string text);

// 128 random bits in hexadecimal, for request ids and idempotency keys.
std::string random_id();

}  // namespace gavel::cli
