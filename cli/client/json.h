#pragma once

#include <cstddef>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>

namespace gavel::cli {

// JSON of the service has what any client has stored, also numbers that no type of ours holds, such
// as 1e400 or one of 30 digits. Each number that would be written otherwise than it came is kept as
// its text, a binary value, which JSON has none of.
nlohmann::json parse_json(std::string_view text);  // Discarded: it is not JSON.

// Likewise, and an object or a list that is the document's `member` is kept as its text, without
// the blanks between its parts: its members keep their order, and those that it has twice.
nlohmann::json parse_json_keeping(std::string_view text, const std::string& member);

// The byte up to which a text may be the beginning of JSON; none: it is JSON.
std::optional<std::size_t> find_json_error(std::string_view text);

// The document as text, such numbers as they came; on one line unless there is an indent.
std::string write_json(const nlohmann::json& document, int indent = -1);

}  // namespace gavel::cli
