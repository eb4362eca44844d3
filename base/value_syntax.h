#pragma once

#include <cstdint>
#include <string_view>

namespace gavel {

// The syntaxes of values that a schema can validate.
enum class ValueSyntax : std::uint8_t { none, json, yaml, toml };

// Ignores case and parameters. The state machine depends on the result, so another content type
// needs a new format level.
ValueSyntax syntax_of_type(std::string_view content_type);

// Goes by the extension of a file or key: .json, .yaml, .yml or .toml.
ValueSyntax syntax_of_name(std::string_view name);

// Returns the registered content type, or an empty text for `none`.
std::string_view type_of_syntax(ValueSyntax syntax);

inline bool is_yaml_or_toml(ValueSyntax syntax) {
    return syntax == ValueSyntax::yaml || syntax == ValueSyntax::toml;
}

}  // namespace gavel
