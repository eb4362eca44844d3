// Compiles a JsonSchema. A schema that cannot be enforced is rejected here, and not when the first
// value arrives.

#include "api/json/json_schema.h"

#include <algorithm>
#include <cmath>
#include <initializer_list>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <variant>

#include "api/json/json.h"
#include "api/json/json_canonical.h"
#include "api/json/json_schema_keywords.h"
#include "api/json/json_schema_node.h"
#include "api/json/json_schema_resources.h"

namespace gavel::api {
namespace {

using nlohmann::json;
using Node = JsonSchema::Node;

using Dialect = JsonSchema::Dialect;

// A group of keywords, which is made for the first of them.
template <class Group>
Group& made(std::unique_ptr<Group>& group) {
    if (group == nullptr) group = std::make_unique<Group>();
    return *group;
}

struct Refusal {
    std::string why{};
};

[[noreturn]] void refuse_schema(const SchemaPlace& place, const std::string& why) {
    throw Refusal{
        (place.at.empty() ? std::string("the schema") : "the schema at '" + place.at + "'") + ' ' +
        why};
}

bool is_among(std::string_view keyword, std::initializer_list<std::string_view> keywords) {
    return std::ranges::contains(keywords, keyword);
}

// Members at format level 8 must be able to compile every schema of the basic dialect, so it
// rejects all that they lack. Unknown keywords are rejected where they are found.
void require_basic_keyword(const json& schema, const std::string& keyword, const SchemaPlace& place,
                           bool is_root) {
    const json& value = schema.at(keyword);
    const bool is_draft_07 = place.draft == SchemaDraft::draft_07;
    if (!is_draft_07 && place.draft != SchemaDraft::draft_2020)
        refuse_schema({},
                      "has an unsupported $schema; the supported drafts are draft-07 and 2020-12");
    if (is_among(keyword, {"unevaluatedProperties", "unevaluatedItems", "$anchor", "$dynamicAnchor",
                           "$recursiveAnchor", "$vocabulary"}))
        refuse_schema(place, "uses an unsupported keyword");
    if (!is_root && is_among(keyword, {"$schema", "$id"}))
        refuse_schema(place, "is not allowed: $schema and $id are supported only at the root");
    if (value.is_boolean() && is_among(keyword, {"exclusiveMinimum", "exclusiveMaximum"}))
        refuse_schema(place, "must be a number");
    if (is_draft_07 && is_among(keyword, {"prefixItems", "minContains", "maxContains",
                                          "dependentRequired", "dependentSchemas"}))
        refuse_schema(place, "uses a keyword that draft-07 does not define");
    if (!is_draft_07 && (is_among(keyword, {"additionalItems", "dependencies"}) ||
                         (keyword == "items" && value.is_array()))) {
        refuse_schema(
            place,
            "uses a form that draft 2020-12 does not define; use prefixItems and items, or "
            "dependentRequired and dependentSchemas");
    }
    if (is_draft_07 && schema.contains("$ref") && !keyword.starts_with('$') &&
        keyword != "definitions")
        refuse_schema(place, "is a sibling of $ref, which draft-07 ignores");
    if (keyword == "$ref" && value.is_string() && value != "#" &&
        !value.get_ref<const std::string&>().starts_with("#/"))
        refuse_schema(place, "is not supported: a reference must be # followed by a JSON pointer");
}

// Collects what a schema states but validation ignores.
class IgnoredParts {
public:
    void add(const char* kind, const std::string& name, const SchemaPlace& place) {
        std::string part = kind + (" '" + shortened(name, 100) + "'");
        if (parts_.size() < parts_max || parts_.contains(part)) {
            ++parts_.try_emplace(std::move(part), place.at, 0).first->second.second;
        } else {
            has_more_ = true;
        }
    }

    std::vector<std::string> describe() const {
        std::vector<std::string> lines;
        for (const auto& [part, uses] : parts_) {
            const auto& [first, count] = uses;
            lines.push_back(part + " at '" + first + "'" +
                            (count > 1 ? " and " + std::to_string(count - 1) + " more" : ""));
        }
        if (has_more_) lines.emplace_back("further keywords or formats");
        return lines;
    }

private:
    static constexpr std::size_t parts_max = 100;

    // Each has its first place and its number of places.
    std::map<std::string, std::pair<std::string, std::size_t>> parts_;
    bool has_more_ = false;
};

// A keyword is enforced whichever draft defines it, and also next to `$ref`: whoever wrote it
// there expects it to count.
class Compiler {
public:
    Compiler(const json& root, Dialect dialect)
        : root_(root), is_extended_(dialect == Dialect::extended), resources_(root) {}

    std::vector<std::unique_ptr<Node>> compile() {
        compile_at(root_, resources_.root_place());
        // The list grows meanwhile, because a target may be inside an unknown keyword.
        for (std::size_t i = 0; i < references_.size(); ++i) {
            const Reference reference = std::move(references_[i]);
            const auto target = resources_.resolve(reference.uri, reference.at);
            if (!target) {
                refuse_schema(reference.at, "refers to '" + shortened(reference.uri) + "', " +
                                                target.error().why);
            }
            reference.from->reference = compile_at(*target->schema, target->place);
        }
        refuse_circles();
        return std::move(nodes_);
    }

    std::vector<std::string> not_enforced() const { return ignored_.describe(); }

private:
    void grow(std::size_t size) {
        const std::size_t size_max =
            is_extended_ ? JsonSchema::extended_size_max : JsonSchema::size_max;
        size_ += size;
        if (size_ > size_max) {
            refuse_schema({}, "is too large: it has more than " + std::to_string(size_max) +
                                  " subschemas and pattern steps");
        }
    }

    // The nesting of the document, which is limited, bounds the recursion.
    Node::To compile_at(const json& schema, const SchemaPlace& outer) {
        const auto known = by_place_.find(&schema);
        if (known != by_place_.end()) return known->second;
        nodes_.push_back(std::make_unique<Node>());
        Node& node = *nodes_.back();
        by_place_.emplace(&schema, &node);  // First: it may refer to itself.
        grow(1);
        if (schema.is_boolean()) {
            node.constant = schema.get<bool>();
            return &node;
        }
        if (!schema.is_object()) refuse_schema(outer, "must be an object or a boolean");
        const auto inner = resources_.enter(schema, outer, is_extended_);
        if (!inner) refuse_schema(outer, inner.error().why);
        for (const auto& [keyword, value] : schema.items()) {
            const SchemaPlace at = inner->within(keyword);
            if (is_annotation(keyword)) {
                read_annotation(node, keyword, value, at);
                continue;
            }
            if (!is_extended_) require_basic_keyword(schema, keyword, at, &schema == &root_);
            if (!read_structure(node, keyword, value, at) &&
                !read_value_keyword(node, schema, keyword, value, at) &&
                !read_array_keyword(node, schema, keyword, value, at) &&
                !read_object_keyword(node, keyword, value, at)) {
                read_unknown(keyword, at);
            }
        }
        return is_plain(schema) ? share_last(schema) : &node;
    }

    void read_annotation(Node& node, const std::string& keyword, const json& value,
                         const SchemaPlace& at) {
        if (keyword.starts_with("content")) ignored_.add("keyword", keyword, at);
        if (keyword != "format") return;
        const std::string name = value.is_string() ? value.get<std::string>() : value.type_name();
        if (const StringFormat* format = is_extended_ ? find_string_format(name) : nullptr) {
            made(node.of_text).format = format;
        } else {
            ignored_.add("format", name, at);
        }
    }

    void read_unknown(const std::string& keyword, const SchemaPlace& at) {
        // Without their targets, these would accept every value.
        if (is_among(keyword, {"$dynamicRef", "$recursiveRef"}))
            refuse_schema(at, "uses an unsupported keyword; use $ref");
        if (const auto intended = intended_keyword(keyword)) {
            refuse_schema(at, "uses an unsupported keyword; write '" + std::string(*intended) +
                                  "', or begin the name of your own keyword with 'x-'");
        }
        if (!is_extended_) refuse_schema(at, "uses an unsupported keyword");
        ignored_.add("keyword", keyword, at);
    }

    // It has no schemas within it, and refers to none.
    bool is_plain(const json& schema) const {
        const auto is_flat = [](const json& value) { return value.is_primitive(); };
        return by_place_.at(&schema) == nodes_.back().get() && !schema.contains("$ref") &&
               std::all_of(schema.begin(), schema.end(), is_flat);
    }

    // Most of a large schema is a few plain ones, many times over.
    Node::To share_last(const json& schema) {
        std::string rules;
        for (const auto& [keyword, value] : schema.items()) {
            if (keyword == "format" || !is_annotation(keyword))
                rules += json(keyword).dump() + value.dump();
        }
        const auto [first, is_new] = by_rules_.emplace(std::move(rules), nodes_.back().get());
        if (!is_new) nodes_.pop_back();
        return by_place_[&schema] = first->second;
    }

    // References, definitions, and what puts schemas together.
    bool read_structure(Node& node, const std::string& keyword, const json& value,
                        const SchemaPlace& at) {
        const auto sub = [&](Node::To& into) {
            into = compile_at(value, at);
            return true;
        };
        if (keyword == "$ref") {
            references_.push_back({&node, text(value, at), at});
            return true;
        }
        // SchemaResources has read those of them that matter.
        if (is_among(keyword, {"$schema", "$id", "$anchor", "$dynamicAnchor", "$recursiveAnchor",
                               "$vocabulary"}) ||
            (keyword == "id" && at.draft == SchemaDraft::draft_04)) {
            return true;
        }
        if (keyword == "$defs" || keyword == "definitions") {
            for (const auto& [name, each] : object(value, at).items()) {
                // Some schemas describe their definitions in a string among them.
                if (is_extended_ && each.is_string()) continue;
                compile_at(each, at.within(name));
            }
            return true;
        }
        if (keyword == "allOf") return schemas(value, at, made(node.others).all_of);
        if (keyword == "anyOf") return schemas(value, at, made(node.others).any_of);
        if (keyword == "oneOf") return schemas(value, at, made(node.others).exactly_one_of);
        if (keyword == "not") return sub(made(node.others).none_of);
        if (keyword == "if") return sub(made(node.others).condition);
        if (keyword == "then") return sub(made(node.others).when_so);
        if (keyword == "else") return sub(made(node.others).when_not_so);
        if (keyword == "unevaluatedProperties") return sub(made(node.others).unevaluated_members);
        if (keyword == "unevaluatedItems") return sub(made(node.others).unevaluated_items);
        return false;
    }

    bool read_value_keyword(Node& node, const json& schema, const std::string& keyword,
                            const json& value, const SchemaPlace& at) {
        if (keyword == "type") {
            read_types(node, value, at);
        } else if (keyword == "enum") {
            read_enum(made(node.listed), value, at);
        } else if (keyword == "const") {
            made(node.listed).only_this = canonical(value);
            node.listed->shown = shortened(value.dump(), shown_values_bytes_max);
        } else if (keyword == "minimum") {
            made(node.of_number).minimum = number(value, at);
        } else if (keyword == "maximum") {
            made(node.of_number).maximum = number(value, at);
        } else if (keyword == "exclusiveMinimum") {
            made(node.of_number).above =
                exclusive_bound(schema, "minimum", value, at).value_or(-Node::OfNumber::endless);
        } else if (keyword == "exclusiveMaximum") {
            made(node.of_number).below =
                exclusive_bound(schema, "maximum", value, at).value_or(Node::OfNumber::endless);
        } else if (keyword == "multipleOf") {
            if (number(value, at) <= 0) refuse_schema(at, "must be a number greater than 0");
            auto& multiple = made(made(node.of_number).multiple);
            multiple.of = decimal_of(value);
            write_canonical(value, multiple.shown);
        } else if (keyword == "minLength") {
            made(node.of_text).length_min = count(value, at);
        } else if (keyword == "maxLength") {
            made(node.of_text).length_max = count(value, at);
        } else if (keyword == "pattern") {
            made(node.of_text).pattern = std::make_unique<Pattern>(pattern(text(value, at), at));
        } else {
            return false;
        }
        return true;
    }

    bool read_array_keyword(Node& node, const json& schema, const std::string& keyword,
                            const json& value, const SchemaPlace& at) {
        if (keyword == "items") {
            if (!value.is_array()) {
                made(node.of_array).items = compile_at(value, at);
            } else if (schema.contains("prefixItems")) {
                refuse_schema(at, "must not be an array next to prefixItems");
            } else {
                schemas(value, at, made(node.of_array).prefix_items);
            }
        } else if (keyword == "additionalItems") {
            // Without a list of items it says nothing.
            const bool tuple = schema.contains("items") && schema.at("items").is_array();
            const Node::To to = compile_at(value, at);
            if (tuple) made(node.of_array).items = to;
        } else if (keyword == "prefixItems") {
            schemas(value, at, made(node.of_array).prefix_items);
        } else if (keyword == "minItems") {
            made(node.of_array).items_min = count(value, at);
        } else if (keyword == "maxItems") {
            made(node.of_array).items_max = count(value, at);
        } else if (keyword == "uniqueItems") {
            if (!value.is_boolean()) refuse_schema(at, "must be true or false");
            made(node.of_array).unique_items = value.get<bool>();
        } else if (keyword == "contains") {
            made(node.of_array).contains = compile_at(value, at);
            node.of_array->contains_evaluates = at.draft == SchemaDraft::draft_2020;
        } else if (keyword == "minContains") {
            made(node.of_array).contains_min = count(value, at);
        } else if (keyword == "maxContains") {
            made(node.of_array).contains_max = count(value, at);
        } else {
            return false;
        }
        return true;
    }

    bool read_object_keyword(Node& node, const std::string& keyword, const json& value,
                             const SchemaPlace& at) {
        if (keyword == "properties") {
            auto& members = made(node.of_object).members;
            members.reserve(value.size());
            for (const auto& [name, each] : object(value, at).items())
                members.emplace_back(name, compile_at(each, at.within(name)));
        } else if (keyword == "patternProperties") {
            for (const auto& [name, each] : object(value, at).items()) {
                Pattern names = pattern(name, at.within(name));
                made(node.of_object)
                    .pattern_members.emplace_back(std::move(names),
                                                  compile_at(each, at.within(name)));
            }
        } else if (keyword == "additionalProperties") {
            made(node.of_object).further_members = compile_at(value, at);
        } else if (keyword == "propertyNames") {
            made(node.of_object).member_names = compile_at(value, at);
        } else if (keyword == "required") {
            made(node.of_object).required = texts(value, at);
        } else if (keyword == "minProperties") {
            made(node.of_object).members_min = count(value, at);
        } else if (keyword == "maxProperties") {
            made(node.of_object).members_max = count(value, at);
        } else if (keyword == "dependentRequired" || keyword == "dependentSchemas" ||
                   keyword == "dependencies") {
            for (const auto& [name, each] : object(value, at).items()) {
                const SchemaPlace place = at.within(name);
                if (keyword == "dependentRequired" ||
                    (keyword == "dependencies" && each.is_array())) {
                    made(node.of_object).required_with.emplace_back(name, texts(each, place));
                } else {
                    made(node.others).schema_with.emplace_back(name, compile_at(each, place));
                }
            }
        } else {
            return false;
        }
        return true;
    }

    bool schemas(const json& value, const SchemaPlace& at, std::vector<Node::To>& into) {
        if (!value.is_array() || value.empty())
            refuse_schema(at, "must be a non-empty array of schemas");
        for (std::size_t i = 0; i < value.size(); ++i) {
            into.push_back(compile_at(value[i], at.within(std::to_string(i))));
        }
        return true;
    }

    // Its members come in the order of their names.
    static const json& object(const json& value, const SchemaPlace& at) {
        if (!value.is_object()) refuse_schema(at, "must be an object");
        return value;
    }

    // A reference into a constant makes it a schema, too, so its bytes could be copied many times.
    std::string canonical(const json& value) {
        std::string bytes;
        write_canonical(value, bytes);
        if (is_extended_) grow(bytes.size() / 16);
        return bytes;
    }

    void read_enum(Node::Listed& listed, const json& list, const SchemaPlace& at) {
        if (!list.is_array()) refuse_schema(at, "must be an array");
        auto& all = listed.one_of_these.emplace();
        all.reserve(list.size());
        for (const auto& each : list) all.push_back(canonical(each));
        std::ranges::sort(all);
        if (!listed.only_this) listed.shown = first_values(list);
    }

    static constexpr std::size_t shown_values_bytes_max = 200;
    static std::string first_values(const json& list) {
        std::string shown = list.empty() ? "none" : "";
        std::size_t count = 0;
        for (; count < list.size() && shown.size() < shown_values_bytes_max; ++count)
            shown +=
                (count == 0 ? "" : ", ") + shortened(list[count].dump(), shown_values_bytes_max);
        if (count < list.size()) shown += " and " + std::to_string(list.size() - count) + " more";
        shown.shrink_to_fit();
        return shown;
    }

    // In draft-04, the keyword is a flag that makes the inclusive bound exclusive.
    static std::optional<long double> exclusive_bound(const json& schema,
                                                      const std::string& inclusive,
                                                      const json& value, const SchemaPlace& at) {
        if (!value.is_boolean()) return number(value, at);
        if (!value.get<bool>()) return std::nullopt;
        const auto bound = schema.find(inclusive);
        if (bound == schema.end() || !bound->is_number())
            refuse_schema(at,
                          "must be a number, or have a number in '" + inclusive + "' next to it");
        return number(*bound, at);
    }

    static void read_types(Node& node, const json& value, const SchemaPlace& at) {
        const json list = value.is_array() ? value : json::array({value});
        if (list.empty()) refuse_schema(at, "must name at least one type");
        for (const auto& each : list) {
            const auto found = std::ranges::find_if(json_type_names,
                                                    [&](const char* name) { return each == name; });
            if (found == json_type_names.end()) refuse_schema(at, "names an unknown type");
            node.types |= static_cast<std::uint8_t>(1U << (found - json_type_names.begin()));
        }
    }

    static long double number(const json& value, const SchemaPlace& at) {
        if (!value.is_number()) refuse_schema(at, "must be a number");
        return value.get<long double>();
    }
    static std::uint64_t count(const json& value, const SchemaPlace& at) {
        const long double given = number(value, at);
        if (given < 0 || given > 9007199254740991.0L || std::floor(given) != given) {
            refuse_schema(at, "must be a non-negative integer");
        }
        return static_cast<std::uint64_t>(given);
    }
    static std::string text(const json& value, const SchemaPlace& at) {
        if (!value.is_string()) refuse_schema(at, "must be a string");
        return value.get<std::string>();
    }
    static std::vector<std::string> texts(const json& value, const SchemaPlace& at) {
        if (!value.is_array()) refuse_schema(at, "must be an array");
        std::vector<std::string> all;
        for (const auto& each : value) all.push_back(text(each, at));
        return all;
    }
    Pattern pattern(const std::string& text, const SchemaPlace& at) {
        auto compiled = Pattern::compile(
            text, is_extended_ ? Pattern::Syntax::extended : Pattern::Syntax::basic);
        if (!compiled) refuse_schema(at, "has a pattern that " + compiled.error().why);
        grow(compiled->size());
        return *std::move(compiled);
    }

    // A schema that asks about the same value whether it fits that very schema has no answer.
    void refuse_circles() const {
        // A chain of references can be too long for recursion.
        std::map<Node::To, bool> done;  // False: on the way.
        std::vector<std::pair<Node::To, std::vector<Node::To>>> way{{nullptr, {}}};
        for (const auto& node : nodes_) way.front().second.push_back(node.get());
        while (!way.empty()) {
            auto& [node, ahead] = way.back();
            if (ahead.empty()) {
                done[node] = true;
                way.pop_back();
                continue;
            }
            const Node::To next = ahead.back();
            ahead.pop_back();
            const auto [at, fresh] = done.emplace(next, false);
            if (!fresh && !at->second)
                refuse_schema({},
                              "contains a circular reference that never descends into the value");
            if (fresh) way.emplace_back(next, next->in_place());
        }
    }

    const json& root_;
    std::size_t size_ = 0;
    bool is_extended_;
    SchemaResources resources_;
    IgnoredParts ignored_;
    std::vector<std::unique_ptr<Node>> nodes_;
    std::map<const json*, Node::To> by_place_;
    std::map<std::string, Node::To> by_rules_;
    struct Reference {
        Node* from{};
        std::string uri{};
        SchemaPlace at{};
    };
    std::vector<Reference> references_;  // Followed later, so that no chain of them goes deep.
};

}  // namespace

Result<JsonSchema, Unfit> JsonSchema::compile(std::string_view text, Dialect dialect) {
    if (text.empty()) return Unfit{"the schema is missing"};
    const auto read = read_strictly(text, levels_max);
    if (const auto* unfit = std::get_if<Unfit>(&read)) return Unfit{"the schema " + unfit->why};
    try {
        JsonSchema schema;
        Compiler compiler(std::get<json>(read), dialect);
        schema.nodes_ = std::make_shared<const Nodes>(compiler.compile());
        schema.not_enforced_ = compiler.not_enforced();
        schema.bytes_ = schema.nodes_->capacity() * sizeof(Nodes::value_type);
        for (const auto& node : *schema.nodes_) schema.bytes_ += node->bytes();
        for (const auto& line : schema.not_enforced_) schema.bytes_ += sizeof(line) + line.size();
        return schema;
    } catch (const Refusal& refusal) {
        return Unfit{refusal.why};
    }
}

}  // namespace gavel::api
