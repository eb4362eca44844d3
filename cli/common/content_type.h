#pragma once

#include <string>
#include <string_view>

namespace gavel::cli {

// With this header, the Content-Type of a write is only detected, and applies only to a new key.
inline constexpr const char* keep_type_header = "Keep-Type";

// What a value looks like: JSON and text are shown as such in lists; what is not UTF-8 is neither,
// nor is what has a NUL.
std::string default_content_type(const std::string& value);

// application/json, …+json, with parameters or without.
bool is_json_type(std::string_view content_type);

// That, or text/plain that names no other character set than UTF-8.
bool is_utf8_type(std::string_view content_type);

// Why a text is not JSON, with the line and column; empty when it is.
std::string json_complaint(const std::string& text);

}  // namespace gavel::cli
