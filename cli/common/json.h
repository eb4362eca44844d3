#pragma once

#include <cstddef>
#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>

namespace gavel::cli {

// Parses JSON without losing numbers. Clients may store numbers that no C++ type holds, such as
// 1e400 or one with 30 digits. A number that would not be written back identically is preserved as
// text in a binary value, a type that JSON itself lacks. Invalid JSON gives a discarded value.
nlohmann::json parse_json(std::string_view text);

// Works like parse_json(), but preserves the document's `member` as text without whitespace, if it
// is an object or an array. Its members therefore keep their order and their duplicates.
nlohmann::json parse_json_preserving(std::string_view text, const std::string& member);

// Returns the offset at which `text` stops being valid JSON, or nothing if it is valid.
std::optional<std::size_t> find_json_error(std::string_view text);

// Serialises a document, with preserved numbers unchanged. Without an indent, it takes one line.
std::string write_json(const nlohmann::json& document, int indent = -1);

// Returns a member as text: a string without quotes, nothing if it is missing or null, and any
// other value as JSON.
std::string text_of(const nlohmann::json& object, const std::string& member);

// These return a member, or 0, "" or `otherwise` if it is missing or has another type.
std::uint64_t number_in(const nlohmann::json& object, const char* member);
std::string string_in(const nlohmann::json& object, const char* member);
bool flag_in(const nlohmann::json& object, const char* member, bool otherwise = false);

}  // namespace gavel::cli
