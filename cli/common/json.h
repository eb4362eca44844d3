#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace gavel::cli {

// Parses JSON without losing numbers. Clients may store numbers that no C++ type holds, such as
// 1e400 or one with 30 digits. A number that would not be written back identically is preserved as
// text in a binary value, a type that JSON itself lacks. Invalid JSON gives a discarded value.
nlohmann::json parse_json(std::string_view text);

// Returns the position at which `text` stops being valid JSON, or nothing if it is valid.
std::optional<std::string> find_json_error(std::string_view text);

// Returns the position of a byte as "line 3, column 7".
std::string json_position(std::string_view text, std::size_t at);

// Serialises a document, with preserved numbers unchanged. Without an indent, it takes one line.
std::string write_json(const nlohmann::json& document, int indent = -1);

// Returns a member as text: a string without quotes, nothing if it is missing or null, and any
// other value as JSON.
std::string text_of(const nlohmann::json& object, const std::string& member);

// These return a member, or 0, "" or `otherwise` if it is missing or has another type.
std::uint64_t number_in(const nlohmann::json& object, const char* member);
std::string string_in(const nlohmann::json& object, const char* member);
bool flag_in(const nlohmann::json& object, const char* member, bool otherwise = false);
// These return an empty array or object in that case.
nlohmann::json array_in(const nlohmann::json& object, const char* member);
nlohmann::json object_in(const nlohmann::json& object, const char* member);

// Returns the elements of an array member as texts. By default, those are as from text_of().
using ElementText = std::function<std::string(const nlohmann::json&)>;
std::vector<std::string> texts_in(const nlohmann::json& object, const char* member,
                                  const ElementText& text = {});

}  // namespace gavel::cli
