// JsonSchema: how it is read. What cannot be held to is refused here, once, and not noticed with
// the first value.

#include "api/json/json_schema.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <functional>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <variant>

#include "api/json/json.h"
#include "api/json/json_canonical.h"
#include "api/json/json_schema_node.h"
#include "base/hex.h"

namespace gavel::api {
namespace {

using nlohmann::json;
using Node = JsonSchema::Node;

enum class Draft : std::uint8_t { seven, twenty };

// What says nothing of the value.
constexpr std::array annotations{
    "$comment", "title",     "description", "default",         "examples",         "deprecated",
    "readOnly", "writeOnly", "format",      "contentEncoding", "contentMediaType", "contentSchema"};
constexpr std::array only_in_seven{"additionalItems", "dependencies"};
constexpr std::array only_in_twenty{"prefixItems", "minContains", "maxContains",
                                    "dependentRequired", "dependentSchemas"};

template <class List>
bool lists(const List& list, std::string_view name) {
    return std::ranges::any_of(list, [&](const char* each) { return name == each; });
}

// A group of keywords, which is made for the first of them.
template <class Group>
Group& made(std::unique_ptr<Group>& group) {
    if (group == nullptr) group = std::make_unique<Group>();
    return *group;
}

struct Refusal {
    std::string why{};
};

class Compiler {
public:
    explicit Compiler(const json& root) : root_(root) {}

    std::vector<std::unique_ptr<Node>> compile() {
        read_draft();
        compile_at(root_, "", 0);
        for (std::size_t i = 0; i < references_.size(); ++i) {
            const Reference reference = references_[i];
            reference.from->reference = compile_at(*reference.to, reference.at, 0);
        }
        refuse_circles();
        return std::move(nodes_);
    }

private:
    [[noreturn]] static void refuse(const std::string& at, const std::string& why) {
        throw Refusal{(at.empty() ? std::string("the schema") : "the schema at '" + at + "'") +
                      ' ' + why};
    }

    void grow(std::size_t size) {
        size_ += size;
        if (size_ > JsonSchema::size_max) {
            refuse("", "is too large: it has more than " + std::to_string(JsonSchema::size_max) +
                           " subschemas and pattern steps");
        }
    }

    void read_draft() {
        if (!root_.is_object() || !root_.contains("$schema")) return;
        const auto& named = root_.at("$schema");
        std::string name = named.is_string() ? named.get<std::string>() : std::string();
        if (name.ends_with('#')) name.pop_back();
        // The scheme stays case-sensitive here: members of 0.2.0 must be able to compile every
        // stored schema.
        if (name.starts_with("https://")) name.erase(4, 1);
        if (name == "http://json-schema.org/draft-07/schema") {
            draft_ = Draft::seven;
        } else if (name != "http://json-schema.org/draft/2020-12/schema") {
            refuse("", "has an unsupported $schema; the supported drafts are draft-07 and 2020-12");
        }
    }

    Node::To compile_at(const json& schema, const std::string& at, std::size_t level) {
        if (level > JsonSchema::levels_max) refuse(at, "is nested too deeply");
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
        if (!schema.is_object()) refuse(at, "must be an object or a boolean");
        for (const auto& [keyword, value] : schema.items()) {
            const std::string place = within(at, keyword);
            if (lists(annotations, keyword) || keyword.starts_with("x-")) continue;
            refuse_of_other_draft(keyword, place);
            if (!read_structure(node, schema, keyword, value, place, level) &&
                !read_value_keyword(node, keyword, value, place) &&
                !read_array_keyword(node, schema, keyword, value, place, level) &&
                !read_object_keyword(node, keyword, value, place, level)) {
                refuse(place, "uses an unsupported keyword");
            }
        }
        return is_plain(schema) ? share_last(schema) : &node;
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
            if (!lists(annotations, keyword)) rules += json(keyword).dump() + value.dump();
        }
        const auto [first, is_new] = by_rules_.emplace(std::move(rules), nodes_.back().get());
        if (!is_new) nodes_.pop_back();
        return by_place_[&schema] = first->second;
    }

    // References, definitions, and what puts schemas together.
    bool read_structure(Node& node, const json& schema, const std::string& keyword,
                        const json& value, const std::string& at, std::size_t level) {
        const auto sub = [&](Node::To& into) {
            into = compile_at(value, at, level + 1);
            return true;
        };
        if (keyword == "$ref") {
            if (draft_ == Draft::seven) refuse_siblings(schema, at);
            resolve(node, value, at);
            return true;
        }
        if (keyword == "$schema" || keyword == "$id") {
            if (&schema != &root_)
                refuse(at, "is not allowed: $schema and $id are supported only at the root");
            return true;
        }
        if (keyword == "$defs" || keyword == "definitions") {
            for (const auto& [name, each] : object(value, at).items())
                compile_at(each, within(at, name), level + 1);
            return true;
        }
        if (keyword == "allOf") return schemas(value, at, level, made(node.others).all_of);
        if (keyword == "anyOf") return schemas(value, at, level, made(node.others).any_of);
        if (keyword == "oneOf") return schemas(value, at, level, made(node.others).exactly_one_of);
        if (keyword == "not") return sub(made(node.others).none_of);
        if (keyword == "if") return sub(made(node.others).condition);
        if (keyword == "then") return sub(made(node.others).when_so);
        if (keyword == "else") return sub(made(node.others).when_not_so);
        return false;
    }

    bool read_value_keyword(Node& node, const std::string& keyword, const json& value,
                            const std::string& at) {
        if (keyword == "type") {
            read_types(node, value, at);
        } else if (keyword == "enum") {
            made(node.listed).one_of_these = allowed(value, at);
        } else if (keyword == "const") {
            write_canonical(value, made(node.listed).only_this.emplace());
        } else if (keyword == "minimum") {
            made(node.of_number).minimum = number(value, at);
        } else if (keyword == "maximum") {
            made(node.of_number).maximum = number(value, at);
        } else if (keyword == "exclusiveMinimum") {
            made(node.of_number).above = number(value, at);
        } else if (keyword == "exclusiveMaximum") {
            made(node.of_number).below = number(value, at);
        } else if (keyword == "multipleOf") {
            if (number(value, at) <= 0) refuse(at, "must be a number greater than 0");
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
                            const json& value, const std::string& at, std::size_t level) {
        if (keyword == "items") {
            if (!value.is_array()) {
                made(node.of_array).items = compile_at(value, at, level + 1);
            } else if (draft_ == Draft::twenty) {
                refuse(at, "must not be an array in draft 2020-12; use prefixItems");
            } else {
                schemas(value, at, level, made(node.of_array).prefix_items);
            }
        } else if (keyword == "additionalItems") {
            // Without a list of items it says nothing.
            const bool tuple = schema.contains("items") && schema.at("items").is_array();
            const Node::To to = compile_at(value, at, level + 1);
            if (tuple) made(node.of_array).items = to;
        } else if (keyword == "prefixItems") {
            schemas(value, at, level, made(node.of_array).prefix_items);
        } else if (keyword == "minItems") {
            made(node.of_array).items_min = count(value, at);
        } else if (keyword == "maxItems") {
            made(node.of_array).items_max = count(value, at);
        } else if (keyword == "uniqueItems") {
            if (!value.is_boolean()) refuse(at, "must be true or false");
            made(node.of_array).unique_items = value.get<bool>();
        } else if (keyword == "contains") {
            made(node.of_array).contains = compile_at(value, at, level + 1);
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
                             const std::string& at, std::size_t level) {
        if (keyword == "properties") {
            auto& members = made(node.of_object).members;
            members.reserve(value.size());
            for (const auto& [name, each] : object(value, at).items())
                members.emplace_back(name, compile_at(each, within(at, name), level + 1));
        } else if (keyword == "patternProperties") {
            for (const auto& [name, each] : object(value, at).items()) {
                Pattern names = pattern(name, within(at, name));
                made(node.of_object)
                    .pattern_members.emplace_back(std::move(names),
                                                  compile_at(each, within(at, name), level + 1));
            }
        } else if (keyword == "additionalProperties") {
            made(node.of_object).further_members = compile_at(value, at, level + 1);
        } else if (keyword == "propertyNames") {
            made(node.of_object).member_names = compile_at(value, at, level + 1);
        } else if (keyword == "required") {
            made(node.of_object).required = texts(value, at);
        } else if (keyword == "minProperties") {
            made(node.of_object).members_min = count(value, at);
        } else if (keyword == "maxProperties") {
            made(node.of_object).members_max = count(value, at);
        } else if (keyword == "dependentRequired" || keyword == "dependentSchemas" ||
                   keyword == "dependencies") {
            for (const auto& [name, each] : object(value, at).items()) {
                const std::string place = within(at, name);
                if (keyword == "dependentRequired" ||
                    (keyword == "dependencies" && each.is_array())) {
                    made(node.of_object).required_with.emplace_back(name, texts(each, place));
                } else {
                    made(node.others)
                        .schema_with.emplace_back(name, compile_at(each, place, level + 1));
                }
            }
        } else {
            return false;
        }
        return true;
    }

    void refuse_of_other_draft(const std::string& keyword, const std::string& at) const {
        if (draft_ == Draft::twenty && lists(only_in_seven, keyword)) {
            refuse(at, "uses a keyword that draft 2020-12 does not define; " +
                           std::string(keyword == "dependencies"
                                           ? "use dependentRequired or dependentSchemas"
                                           : "use prefixItems and items"));
        }
        if (draft_ == Draft::seven && lists(only_in_twenty, keyword)) {
            refuse(at, "uses a keyword that draft-07 does not define");
        }
    }

    // Draft-07 does not look at what stands beside a reference. Who wrote it there believes that it
    // counts.
    static void refuse_siblings(const json& schema, const std::string& at) {
        for (const auto& [keyword, value] : schema.items()) {
            const bool harmless = keyword.starts_with('$') || keyword == "definitions" ||
                                  lists(annotations, keyword) || keyword.starts_with("x-");
            if (!harmless)
                refuse(at, "has the sibling keyword '" + keyword + "', which draft-07 ignores");
        }
    }

    // Only places within the schema: nothing is fetched from anywhere.
    void resolve(Node& node, const json& value, const std::string& at) {
        const std::string to = text(value, at);
        if (!to.starts_with('#') || (to.size() > 1 && to[1] != '/')) {
            refuse(at, "refers to '" + to + "'; a reference must be # followed by a JSON pointer");
        }
        const std::string place = percent_decode(std::string_view(to).substr(1)).value_or("?");
        try {
            references_.push_back({&node, &root_.at(json::json_pointer(place)), place});
        } catch (const json::exception&) {
            refuse(at, "refers to '" + to + "', which does not exist");
        }
    }

    bool schemas(const json& value, const std::string& at, std::size_t level,
                 std::vector<Node::To>& into) {
        if (!value.is_array() || value.empty()) refuse(at, "must be a non-empty array of schemas");
        for (std::size_t i = 0; i < value.size(); ++i) {
            into.push_back(compile_at(value[i], at + '/' + std::to_string(i), level + 1));
        }
        return true;
    }

    static std::string within(const std::string& at, const std::string& name) {
        return at + '/' + pointer_segment(name);
    }
    // Its members come in the order of their names.
    static const json& object(const json& value, const std::string& at) {
        if (!value.is_object()) refuse(at, "must be an object");
        return value;
    }

    static std::vector<std::string> allowed(const json& list, const std::string& at) {
        if (!list.is_array()) refuse(at, "must be an array");
        std::vector<std::string> all;
        all.reserve(list.size());
        for (const auto& each : list) write_canonical(each, all.emplace_back());
        std::ranges::sort(all);
        return all;
    }

    static void read_types(Node& node, const json& value, const std::string& at) {
        const json list = value.is_array() ? value : json::array({value});
        if (list.empty()) refuse(at, "must name at least one type");
        for (const auto& each : list) {
            const auto found = std::ranges::find_if(json_type_names,
                                                    [&](const char* name) { return each == name; });
            if (found == json_type_names.end()) refuse(at, "names an unknown type");
            node.types |= static_cast<std::uint8_t>(1U << (found - json_type_names.begin()));
        }
    }

    static long double number(const json& value, const std::string& at) {
        if (!value.is_number()) refuse(at, "must be a number");
        return value.get<long double>();
    }
    static std::uint64_t count(const json& value, const std::string& at) {
        const long double given = number(value, at);
        if (given < 0 || given > 9007199254740991.0L || std::floor(given) != given) {
            refuse(at, "must be a non-negative integer");
        }
        return static_cast<std::uint64_t>(given);
    }
    static std::string text(const json& value, const std::string& at) {
        if (!value.is_string()) refuse(at, "must be a string");
        return value.get<std::string>();
    }
    static std::vector<std::string> texts(const json& value, const std::string& at) {
        if (!value.is_array()) refuse(at, "must be an array");
        std::vector<std::string> all;
        for (const auto& each : value) all.push_back(text(each, at));
        return all;
    }
    Pattern pattern(const std::string& text, const std::string& at) {
        auto compiled = Pattern::compile(text);
        if (!compiled) refuse(at, "has a pattern that " + compiled.error().why);
        grow(compiled->size());
        return *std::move(compiled);
    }

    // A schema that asks about the same value whether it fits that very schema has no answer.
    void refuse_circles() const {
        std::map<Node::To, bool> done;  // False: on the way.
        const std::function<void(Node::To)> visit = [&](Node::To node) {
            const auto [at, fresh] = done.emplace(node, false);
            if (!fresh && at->second) return;
            if (!fresh)
                refuse("", "contains a circular reference that never descends into the value");
            for (const Node::To next : node->in_place()) visit(next);
            done[node] = true;
        };
        for (const auto& node : nodes_) visit(node.get());
    }

    const json& root_;
    std::size_t size_ = 0;
    Draft draft_ = Draft::twenty;
    std::vector<std::unique_ptr<Node>> nodes_;
    std::map<const json*, Node::To> by_place_;
    std::map<std::string, Node::To> by_rules_;
    struct Reference {
        Node* from{};
        const json* to{};
        std::string at{};
    };
    std::vector<Reference> references_;  // Followed later, so that no chain of them goes deep.
};

}  // namespace

Result<JsonSchema, Unfit> JsonSchema::compile(std::string_view text) {
    if (text.empty()) return Unfit{"the schema is missing"};
    const auto read = read_strictly(text, levels_max);
    if (const auto* unfit = std::get_if<Unfit>(&read)) return Unfit{"the schema " + unfit->why};
    try {
        JsonSchema schema;
        schema.nodes_ = std::make_shared<const Nodes>(Compiler(std::get<json>(read)).compile());
        schema.bytes_ = schema.nodes_->capacity() * sizeof(Nodes::value_type);
        for (const auto& node : *schema.nodes_) schema.bytes_ += node->bytes();
        return schema;
    } catch (const Refusal& refusal) {
        return Unfit{refusal.why};
    }
}

}  // namespace gavel::api
