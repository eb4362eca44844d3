#include "statemachine/keys/content_types.h"

#include <algorithm>

#include "base/value_syntax.h"

namespace gavel::statemachine {
namespace {

bool equals_lower_case(char any, char lower) {
    return (any >= 'A' && any <= 'Z' ? any - 'A' + 'a' : any) == lower;
}

bool ends_in_any_case(std::string_view text, std::string_view lower) {
    return text.size() >= lower.size() &&
           std::equal(text.end() - lower.size(), text.end(), lower.begin(), equals_lower_case);
}

}  // namespace

ValueForm form_required_by(std::string_view content_type) {
    auto type = content_type.substr(0, content_type.find(';'));
    while (type.ends_with(' ') || type.ends_with('\t')) type.remove_suffix(1);
    constexpr std::string_view json = "application/json";
    if ((type.size() == json.size() && ends_in_any_case(type, json)) ||
        (ends_in_any_case(type, "+json") && type.contains('/'))) {
        return ValueForm::json;
    }
    const bool is_utf8 = ends_in_any_case(content_type, "charset=utf-8") ||
                         ends_in_any_case(content_type, "charset=\"utf-8\"");
    return is_utf8 ? ValueForm::text : ValueForm::bytes;
}

std::optional<std::string_view> stored_type(const KeyValue* old, const PutOperation& put) {
    if (old == nullptr || put.form == ValueForm::stated) return put.content_type;
    const ValueForm required = form_required_by(old->content_type.view());
    if (put.form < required) return std::nullopt;
    if (put.schema == 0) return old->content_type.view();
    const ValueSyntax present = syntax_of_type(old->content_type.view());
    // A key may be older than its schema, and have a type that no schema accepts.
    if (present == ValueSyntax::none) return put.content_type;
    // The put's type says in which syntax the value was validated. JSON is the default.
    const ValueSyntax named = syntax_of_type(put.content_type);
    if (present != (is_yaml_or_toml(named) ? named : ValueSyntax::json)) return std::nullopt;
    return old->content_type.view();
}

}  // namespace gavel::statemachine
