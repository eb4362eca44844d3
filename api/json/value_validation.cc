#include "api/json/value_validation.h"

#include <string>
#include <utility>

#include "api/json/document.h"
#include "base/utf8.h"
#include "base/value_syntax.h"

namespace gavel::api {
namespace {

// Reading YAML or TOML costs this much, in addition to the validation of its JSON form.
constexpr std::uint64_t effort_per_source_byte = 2;
constexpr std::uint64_t effort_per_source_node = 30;

Result<Document, Unfit> read_document(ValueSyntax syntax, std::string_view text) {
    if (text.starts_with(utf8_byte_order_mark)) text.remove_prefix(utf8_byte_order_mark.size());
    if (!valid_utf8(text))
        return error_at_line("is not UTF-8 text",
                             line_at_offset(text, valid_utf8_start(text).size()));
    return syntax == ValueSyntax::yaml ? read_yaml(text) : read_toml(text);
}

}  // namespace

std::vector<JsonSchema::Reason> validate_typed_value(const JsonSchema& schema,
                                                     std::string_view content_type,
                                                     std::string_view value, Effort& effort) {
    const ValueSyntax syntax = syntax_of_type(content_type);
    if (syntax == ValueSyntax::json) return schema.judge(value, effort);
    if (syntax == ValueSyntax::none) {
        return {{"", "has the content type '" + std::string(content_type) +
                         "', which is not JSON, YAML or TOML"}};
    }
    if (!effort.spend(value.size() * effort_per_source_byte))
        return {{"", std::string(too_much_effort)}};
    const auto document = read_document(syntax, value);
    // A text that was refused may have had a node for every two bytes.
    const std::size_t nodes = document ? document->nodes.size() : value.size() / 2;
    effort.spend(nodes * effort_per_source_node);
    if (!document) return {{"", document.error().why}};
    for (const Document::Entry& root : document->roots) {
        if (!effort.spend(effort_per_source_node)) return {{"", std::string(too_much_effort)}};
        auto reasons = schema.judge(document->to_json(root), effort);
        for (auto& reason : reasons)
            reason.text = error_at_line(reason.text, document->line_of(root, reason.pointer)).why;
        if (!reasons.empty()) return reasons;
    }
    return {};
}

}  // namespace gavel::api
