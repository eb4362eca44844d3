#pragma once

#include <optional>
#include <string_view>

// What a schema's compiler knows about the keywords that it does not enforce.
namespace gavel::api {

// Returns whether every dialect accepts the keyword without reading its value.
bool is_annotation(std::string_view keyword);

// Returns the keyword of JSON Schema that an unknown one is probably a misspelling of. A stored
// schema must still compile, so this rule must not become stricter within a dialect.
std::optional<std::string_view> intended_keyword(std::string_view unknown);

}  // namespace gavel::api
