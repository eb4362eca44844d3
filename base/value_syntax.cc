#include "base/value_syntax.h"

#include <algorithm>
#include <string>

namespace gavel {

ValueSyntax syntax_of_type(std::string_view content_type) {
    std::string type(content_type.substr(0, content_type.find(';')));
    while (type.ends_with(' ') || type.ends_with('\t')) type.pop_back();
    std::ranges::transform(type, type.begin(), [](char c) {
        return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    });
    if (!type.contains('/')) return ValueSyntax::none;
    if (type == "application/json" || type.ends_with("+json")) return ValueSyntax::json;
    if (type.ends_with("+yaml")) return ValueSyntax::yaml;
    if (!type.starts_with("application/") && !type.starts_with("text/")) return ValueSyntax::none;
    const std::string_view subtype = std::string_view(type).substr(type.find('/') + 1);
    if (subtype == "yaml" || subtype == "x-yaml") return ValueSyntax::yaml;
    return subtype == "toml" || subtype == "x-toml" ? ValueSyntax::toml : ValueSyntax::none;
}

ValueSyntax syntax_of_name(std::string_view name) {
    if (name.ends_with(".json")) return ValueSyntax::json;
    if (name.ends_with(".yaml") || name.ends_with(".yml")) return ValueSyntax::yaml;
    return name.ends_with(".toml") ? ValueSyntax::toml : ValueSyntax::none;
}

std::string_view type_of_syntax(ValueSyntax syntax) {
    switch (syntax) {
        case ValueSyntax::json:
            return "application/json";
        case ValueSyntax::yaml:
            return "application/yaml";
        case ValueSyntax::toml:
            return "application/toml";
        case ValueSyntax::none:
            break;
    }
    return {};
}

}  // namespace gavel
