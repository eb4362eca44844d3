// These targets cover JSON, schemas and their patterns. A zero byte separates two texts in one
// input.

#include "api/json/json.h"

#include <nlohmann/json.hpp>

#include "api/json/json_canonical.h"
#include "api/json/json_patch.h"
#include "api/json/json_schema.h"
#include "api/json/pattern.h"
#include "base/utf8.h"
#include "cli/common/json.h"
#include "cli/common/json_view.h"
#include "cli/files/files.h"
#include "tests/fuzz/target.h"

namespace gavel::fuzz {
namespace {

using nlohmann::json;

constexpr std::string_view zero{"\0", 1};

std::string pair_of(std::string_view one, std::string_view other) {
    return std::string(one).append(zero).append(other);
}

std::string canonical(const json& value) {
    std::string text;
    api::write_canonical(value, text);
    return text;
}

// nlohmann/json is the reference. Unlike our parser, it accepts a byte-order mark and any depth.
void compare_readers(std::string_view text) {
    const bool is_json = api::is_json(text);
    const auto invalid = api::check_json(text);
    demand(is_json ? !invalid : invalid && valid_utf8(invalid->why), "invalid JSON has a reason");
    const bool is_shallow = std::ranges::count(text, '[') + std::ranges::count(text, '{') <= 512;
    if (is_shallow && !text.starts_with("\xEF\xBB\xBF") && json::accept(text)) {
        demand(is_json, "what the library reads is JSON");
    }
    if (api::parse_json_object(text) || api::parse_json_array(text, 100)) {
        demand(is_json, "what is read strictly is JSON");
    }
    const json shown = cli::parse_json(text);
    demand(shown.is_discarded() == cli::find_json_error(text).has_value(), "an error has a place");
    if (!shown.is_discarded() && is_shallow && !text.starts_with(utf8_byte_order_mark))
        demand(is_json, "the command line reads only JSON");
    if (!is_json) return;
    demand(!shown.is_discarded(), "the command line reads what a member takes");
    demand(cli::parse_json(cli::write_json(shown)) == shown, "what is shown is what was read");
    const std::string event = R"({"key":"\"value\":","value":)" + std::string(text) + R"(,"z":[]})";
    const cli::JsonDocument document(event);
    const cli::JsonView value = document.root()["value"];
    demand(cli::parse_json(value.compact()) == shown,
           "a value that is kept as its text is that value");
    std::string written;
    value.write(written, {.indent = 2});
    demand(written == cli::write_json(shown, 2), "a view is written as its tree is");
    if (api::numbers_are_readable(text)) demand(json::accept(text), "the library reads our JSON");
}

void read_json(std::string_view input) {
    const std::string_view from = take_until(input, zero);
    const std::string_view to = take_until(input, zero);
    compare_readers(from);
    if (valid_utf8(from)) {
        const std::string written = api::JsonWriter().text(from).take();
        demand(json::parse(written).get<std::string>() == from, "a text survives its escapes");
    }
    if (const auto patch = api::json_patch(from, to)) {
        demand(
            canonical(json::parse(from).patch(json::parse(*patch))) == canonical(json::parse(to)),
            "a patch makes the second value of the first");
    }
}

Inputs some_values() {
    return {
        pair_of(R"({"a":[1,2.5,-3e2],"b~/":{"c":null}})", R"({"a":[1,true],"d":"\u00e4\n"})"),
        pair_of(R"([18446744073709551615,-9223372036854775808,0.1])", "[1e22,9007199254740993]"),
        R"( ["\ud83d\ude00\"\\\/", 1e400, 18446744073709551617, false, {}] )"};
}

Inputs extreme_values() {
    const std::string deep = repeated("{\"aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa\":", 60);
    return {std::string(mib, '['),
            std::string(512, '[') + std::string(512, ']'),
            '{' + numbered("\"", "\":0,", 90'000) + "\"\":0}",
            '[' + repeated("1e400,", mib / 8) + "0]",
            std::string(mib, '9'),
            '"' + repeated("\\u0001", mib / 6) + '"',
            pair_of(deep + '[' + repeated("0,", 60'000) + "0]" + std::string(60, '}'),
                    deep + '[' + repeated("1,", 60'000) + "1]" + std::string(60, '}'))};
}

void validate_by_schema(std::string_view input) {
    const std::string_view text = take_until(input, zero);
    const auto basic = api::JsonSchema::compile(text, api::JsonSchema::Dialect::basic);
    if (!basic) demand(valid_utf8(basic.error().why), "a refusal is a text");
    const auto schema = api::JsonSchema::compile(text);
    if (!schema) return demand(valid_utf8(schema.error().why), "a refusal is a text");
    if (!api::is_json(input)) return;
    api::Effort effort;
    const auto reasons = schema->judge(input, effort);
    demand(reasons.size() <= api::JsonSchema::reasons_max, "reasons keep to their limit");
    for (const auto& [pointer, why] : reasons) {
        demand(valid_utf8(pointer) && valid_utf8(why), "a reason is a text");
    }
    // References and a dialect would change their meaning in a nested schema.
    if (effort.left == 0 || text.find_first_of("$\\") != std::string_view::npos) return;
    const auto opposite = api::JsonSchema::compile("{\"not\":" + std::string(text) + '}');
    if (!opposite) return;
    const bool fits_both = reasons.empty() && opposite->judge(input, effort).empty();
    demand(!fits_both, "no value fits a schema and its opposite");
}

Inputs some_schemas() {
    return {
        pair_of(R"({"type":"object","required":["a"],"additionalProperties":false,"properties":)"
                R"({"a":{"minimum":1,"exclusiveMaximum":9,"multipleOf":0.5}},)"
                R"("patternProperties":{"^x":{"enum":[1,"b"]}},"dependentRequired":{"a":["x"]}})",
                R"({"a":2.5,"x":"b"})"),
        pair_of(R"({"$defs":{"t":{"items":{"$ref":"#/$defs/t"},"uniqueItems":true}},)"
                R"("anyOf":[{"$ref":"#/$defs/t"},{"const":null}],"maxItems":3})",
                "[[],[[]],1]"),
        pair_of(R"({"if":{"minLength":2},"then":{"pattern":"a+"},"else":{"oneOf":[true,false]},)"
                R"("prefixItems":[{}],"contains":{},"propertyNames":{"maxLength":1}})",
                R"("aä")"),
        pair_of(R"({"$id":"http://a/b/c","$ref":"../d#e","unevaluatedProperties":{"format":"uri"},)"
                R"("$defs":{"d":{"$id":"/d","$anchor":"e","anyOf":[{"properties":{"t":)"
                R"({"format":"date-time"},"m":{"format":"email"}}}],"unevaluatedItems":false}}})",
                R"({"t":"2016-12-31T23:59:60Z","m":"a@[IPv6:::1]","u":"a://u@[::1]:1/%20?q#f"})")};
}

Inputs extreme_schemas() {
    const std::string twice = R"({"allOf":[{"items":{"$ref":"#"}},{"items":{"$ref":"#"}}]})";
    return {pair_of(twice, std::string(60, '[') + std::string(60, ']')),
            pair_of(R"({"$ref":"#"})", "1"),
            pair_of(repeated("{\"not\":", 9'000) + "{}" + std::string(9'000, '}'), "1"),
            pair_of(R"({"uniqueItems":true})", '[' + numbered("[", "],", 100'000) + "0]"),
            pair_of(R"({"multipleOf":1e-300})", "1e300"),
            pair_of(R"({"pattern":"(a?){1000}b"})", '"' + std::string(mib - 2, 'a') + '"'),
            pair_of("{\"anyOf\":[" + repeated("{\"pattern\":\".{4000}\"},", 2'000) + "{}]}", "1")};
}

void find_pattern(std::string_view input) {
    const std::string text(take_until(input, zero));
    if (!valid_utf8(text) || !valid_utf8(input)) return;
    constexpr auto syntax = api::Pattern::Syntax::extended;
    const auto pattern = api::Pattern::compile(text, syntax);
    if (!pattern) return demand(valid_utf8(pattern.error().why), "a refusal is a text");
    const bool is_found = pattern->is_found_in(input);
    if (const auto same = api::Pattern::compile("(?:" + text + "){1}|" + text, syntax)) {
        demand(same->is_found_in(input) == is_found, "a pattern means the same in a group");
    }
}

Inputs some_patterns() {
    return {pair_of(R"(^[a-z][\w.-]{0,8}(?:/\d+)*$)", "ab.c/12/3"),
            pair_of(R"(\b(ä|\u00f6|[^\s\x41])+?\B.)", "x äö y"),
            pair_of(R"(^(?!ab$)(?<n>.(?<=[aä](?=b)))+{x})", "äb{x}")};
}

Inputs extreme_patterns() {
    const std::string text(2'000, 'a');
    return {pair_of("(a*)*b", std::string(mib / 8, 'a')),
            pair_of("(a?){1000}b", text),
            pair_of("((((){999}){999}){999}){999}", text),
            pair_of(std::string(511, '(') + std::string(511, ')'), text),
            pair_of("a{18446744073709551617}", text),
            pair_of(std::string(mib, '('), text)};
}

}  // namespace

Target json_target() { return {"json", read_json, some_values, extreme_values}; }
Target schema_target() { return {"schema", validate_by_schema, some_schemas, extreme_schemas}; }
Target pattern_target() { return {"pattern", find_pattern, some_patterns, extreme_patterns}; }

}  // namespace gavel::fuzz
