#include <yaml.h>

#include <algorithm>
#include <charconv>
#include <initializer_list>
#include <map>
#include <new>
#include <optional>
#include <set>
#include <utility>

#include "api/json/document.h"

namespace gavel::api {
namespace {

bool is_spelt_as(std::string_view text, std::initializer_list<std::string_view> spellings) {
    return std::ranges::contains(spellings, text);
}

// Removes the first character if it is one of these.
bool take_any_of(std::string_view& text, std::string_view characters) {
    if (text.empty() || !characters.contains(text.front())) return false;
    text.remove_prefix(1);
    return true;
}

std::string_view take_decimal_digits(std::string_view& text) {
    const auto digits = text.substr(0, text.find_first_not_of("0123456789"));
    text.remove_prefix(digits.size());
    return digits;
}

// What the core schema (YAML 1.2.2, section 10.3.2) makes of a plain scalar.
struct CoreScalar {
    std::string_view tag = "str";
    std::string json{};  // It is empty for a string, and for a number that JSON cannot hold.
};

CoreScalar resolve_radix_number(std::string_view digits, int base) {
    std::uint64_t number = 0;
    const char* last = digits.data() + digits.size();
    const auto [end, error] = std::from_chars(digits.data(), last, number, base);
    if (digits.empty() || end != last) return {};
    return {"int", error == std::errc() ? std::to_string(number) : ""};
}

CoreScalar resolve_decimal_number(std::string_view text) {
    std::string json = text.starts_with('-') ? "-" : "";
    take_any_of(text, "+-");
    if (is_spelt_as(text, {".inf", ".Inf", ".INF"})) return {"float"};
    std::string_view whole = take_decimal_digits(text);
    const bool has_point = take_any_of(text, ".");
    const std::string_view fraction = take_decimal_digits(text);
    if (whole.empty() && fraction.empty()) return {};
    const std::string_view exponent = text;
    if (take_any_of(text, "eE")) {
        take_any_of(text, "+-");
        if (take_decimal_digits(text).empty()) return {};
    }
    if (!text.empty()) return {};
    while (whole.starts_with('0')) whole.remove_prefix(1);
    json += whole.empty() ? "0" : whole;
    if (has_point) json.append(".").append(fraction.empty() ? "0" : fraction);
    return {has_point || !exponent.empty() ? "float" : "int", json.append(exponent)};
}

CoreScalar resolve_core_scalar(std::string_view text) {
    if (is_spelt_as(text, {"", "~", "null", "Null", "NULL"})) return {"null", "null"};
    if (is_spelt_as(text, {"true", "True", "TRUE"})) return {"bool", "true"};
    if (is_spelt_as(text, {"false", "False", "FALSE"})) return {"bool", "false"};
    if (is_spelt_as(text, {".nan", ".NaN", ".NAN"})) return {"float"};
    if (text.starts_with("0x")) return resolve_radix_number(text.substr(2), 16);
    if (text.starts_with("0o")) return resolve_radix_number(text.substr(2), 8);
    return resolve_decimal_number(text);
}

std::string_view yaml_text(const yaml_char_t* text) {
    return text == nullptr ? "" : reinterpret_cast<const char*>(text);
}

std::string quoted_yaml_name(std::string_view name) {
    return '\'' + std::string(valid_utf8_start(name.substr(0, 100))) + '\'';
}

// Owns libyaml's parser and its latest event.
class YamlEvents {
public:
    explicit YamlEvents(std::string_view text) : text_(text.empty() ? "\n" : text) {
        if (yaml_parser_initialize(&parser_) == 0) throw std::bad_alloc();
        yaml_parser_set_encoding(&parser_, YAML_UTF8_ENCODING);
        yaml_parser_set_input_string(&parser_, reinterpret_cast<const yaml_char_t*>(text_.data()),
                                     text_.size());
    }
    ~YamlEvents() {
        yaml_event_delete(&event_);
        yaml_parser_delete(&parser_);
    }
    YamlEvents(const YamlEvents&) = delete;
    YamlEvents& operator=(const YamlEvents&) = delete;

    // The event is valid until the next call. After a syntax error, it is null.
    const yaml_event_t* next() {
        yaml_event_delete(&event_);
        return yaml_parser_parse(&parser_, &event_) != 0 ? &event_ : nullptr;
    }

    Unfit error() const {
        const std::size_t line = parser_.error == YAML_READER_ERROR
                                     ? line_at_offset(text_, parser_.problem_offset)
                                     : parser_.problem_mark.line + 1;
        std::string why = "is not valid YAML: ";
        why += parser_.problem != nullptr ? parser_.problem : "out of memory";
        // A missing quote or colon is noticed only on a later line.
        if (parser_.context != nullptr && parser_.context_mark.line + 1 != line) {
            why += std::string(" ") + parser_.context + " that begins on line " +
                   std::to_string(parser_.context_mark.line + 1);
        }
        return error_at_line(why, line);
    }

private:
    std::string_view text_;
    yaml_parser_t parser_{};
    yaml_event_t event_{};
};

// Builds a Document from the events of one text. libyaml's own loader has no limits.
class YamlComposer {
public:
    std::optional<Unfit> take(const yaml_event_t& event) {
        line_ = static_cast<std::uint32_t>(event.start_mark.line + 1);
        if (event.type == YAML_DOCUMENT_START_EVENT) anchors_.clear();
        if (event.type == YAML_SCALAR_EVENT) return take_scalar(event);
        if (event.type == YAML_ALIAS_EVENT) return take_alias(yaml_text(event.data.alias.anchor));
        if (event.type == YAML_SEQUENCE_START_EVENT)
            return open(Kind::array, event.data.sequence_start.anchor);
        if (event.type == YAML_MAPPING_START_EVENT)
            return open(Kind::object, event.data.mapping_start.anchor);
        if (event.type == YAML_SEQUENCE_END_EVENT || event.type == YAML_MAPPING_END_EVENT)
            return close();
        return std::nullopt;
    }

    Document finish() && {
        // A text without any document is null, so that emptying a file does not pass a schema.
        if (document_.roots.empty())
            document_.roots.push_back({.node = *document_.add({.text = "null"}, 1), .line = 1});
        return std::move(document_);
    }

private:
    using Kind = Document::Kind;

    struct Key {
        std::string name{};
        std::uint32_t line{};
        bool is_merge{};
    };
    // A sequence or mapping that has not ended yet.
    struct Collection {
        Document::Node node{};
        std::string anchor{};
        std::uint32_t line{};
        std::set<std::string> names{};
        std::optional<Key> key{};  // Its value comes next.
        std::optional<Document::Entry> merge{};
    };

    bool expects_key() const {
        return !open_.empty() && open_.back().node.kind == Kind::object && !open_.back().key;
    }

    std::optional<Unfit> take_scalar(const yaml_event_t& event) {
        const auto& scalar = event.data.scalar;
        const std::string_view text(reinterpret_cast<const char*>(scalar.value), scalar.length);
        const std::string_view tag = yaml_text(scalar.tag);
        const std::string_view anchor = yaml_text(scalar.anchor);
        const bool is_plain = tag.empty() && scalar.style == YAML_PLAIN_SCALAR_STYLE;
        // A separator before the first or after the last document makes an empty one.
        if (open_.empty() && is_plain && text.empty()) return std::nullopt;
        if (!expects_key() || !anchor.empty()) {
            auto node = scalar_node(text, tag, is_plain);
            if (!node) return node.error();
            const auto index = add(*std::move(node), anchor, line_);
            if (!index) return index.error();
            if (!expects_key()) return attach(*index, line_);
        }
        const bool is_merge = (is_plain && text == "<<") || tag == "tag:yaml.org,2002:merge";
        return take_key({std::string(text), line_, is_merge});
    }

    // A scalar with an application's own tag, such as !Ref, is a string.
    Result<Document::Node, Unfit> scalar_node(std::string_view text, std::string_view tag,
                                              bool is_plain) const {
        constexpr std::string_view standard = "tag:yaml.org,2002:";
        const auto type = tag.starts_with(standard) ? tag.substr(standard.size()) : "";
        const bool has_type = is_spelt_as(type, {"null", "bool", "int", "float"});
        CoreScalar core = is_plain || has_type ? resolve_core_scalar(text) : CoreScalar{};
        if (has_type && core.tag != type && (core.tag != "int" || type != "float"))
            return error_at_line("has a scalar that is not a valid !!" + std::string(type), line_);
        if (core.tag == "str")
            return Document::Node{.kind = Kind::string, .text = std::string(text)};
        if (core.json.empty()) return number_out_of_range_at(line_);
        return Document::Node{.kind = Kind::literal, .text = std::move(core.json)};
    }

    std::optional<Unfit> take_key(Key key) {
        Collection& mapping = open_.back();
        if (key.is_merge ? mapping.merge.has_value() : !mapping.names.insert(key.name).second)
            return error_at_line("has the key " + quoted_yaml_name(key.name) + " twice", key.line);
        mapping.key = std::move(key);
        return std::nullopt;
    }

    std::optional<Unfit> take_alias(std::string_view name) {
        const auto anchor = anchors_.find(name);
        if (anchor == anchors_.end()) {
            return error_at_line("has the alias " + quoted_yaml_name(name) +
                                     ", which is undefined or refers to itself",
                                 line_);
        }
        const Document::Node& node = document_.nodes[anchor->second];
        alias_bytes_ += node.bytes;
        if (alias_bytes_ > Document::alias_bytes_max)
            return error_at_line("has aliases that expand to more than 1 MiB", line_);
        if (!expects_key()) return attach(anchor->second, line_);
        return node.levels == 0 ? take_key({node.text, line_}) : complex_key();
    }

    Unfit complex_key() const {
        return error_at_line("has a key that is not a scalar, which a schema cannot validate",
                             line_);
    }

    std::optional<Unfit> open(Kind kind, const yaml_char_t* anchor) {
        if (expects_key()) return complex_key();
        if (open_.size() == Document::levels_max) return nested_too_deeply_at(line_);
        open_.push_back({{.kind = kind}, std::string(yaml_text(anchor)), line_});
        anchors_.erase(open_.back().anchor);
        return std::nullopt;
    }

    std::optional<Unfit> close() {
        Collection collection = std::move(open_.back());
        open_.pop_back();
        if (collection.merge) {
            if (auto error = merge_into(collection)) return error;
        }
        const auto index = add(std::move(collection.node), collection.anchor, collection.line);
        return index ? attach(*index, collection.line) : index.error();
    }

    // A mapping's own keys win over merged ones, and earlier sources over later ones.
    std::optional<Unfit> merge_into(Collection& mapping) {
        const Document::Node& value = document_.nodes[mapping.merge->node];
        for (const auto& source :
             value.kind == Kind::array ? value.entries : std::vector{*mapping.merge}) {
            const Document::Node& merged = document_.nodes[source.node];
            if (merged.kind != Kind::object)
                return error_at_line("merges something other than a mapping with <<", source.line);
            // Nested merges copy the same members on each level, even without an alias.
            merged_members_ += merged.entries.size();
            if (merged_members_ > Document::nodes_max) return too_many_nodes_at(source.line);
            for (const auto& member : merged.entries) {
                if (mapping.names.insert(member.name).second)
                    mapping.node.entries.push_back(member);
            }
        }
        return std::nullopt;
    }

    Result<Document::Index, Unfit> add(Document::Node node, std::string_view anchor,
                                       std::uint32_t line) {
        const auto index = document_.add(std::move(node), line);
        if (index && !anchor.empty()) anchors_[std::string(anchor)] = *index;
        return index;
    }

    std::optional<Unfit> attach(Document::Index node, std::uint32_t line) {
        if (open_.empty() || open_.back().node.kind == Kind::array) {
            (open_.empty() ? document_.roots : open_.back().node.entries)
                .push_back({.node = node, .line = line});
            return std::nullopt;
        }
        Collection& mapping = open_.back();
        Document::Entry member{std::move(mapping.key->name), node, mapping.key->line};
        if (mapping.key->is_merge) {
            mapping.merge = std::move(member);
        } else {
            mapping.node.entries.push_back(std::move(member));
        }
        mapping.key.reset();
        return std::nullopt;
    }

    Document document_{};
    std::vector<Collection> open_{};
    std::map<std::string, Document::Index, std::less<>> anchors_{};
    std::size_t alias_bytes_ = 0;
    std::size_t merged_members_ = 0;
    std::uint32_t line_ = 1;  // The current event starts there.
};

// libyaml needs quadratic time for these directives, before it reports any event. They are
// recognised by the last byte of each line break that it knows.
std::optional<std::size_t> find_tag_directive(std::string_view text) {
    for (std::size_t at = 0; (at = text.find("%TAG", at)) != std::string_view::npos; ++at) {
        if (at == 0 || std::string_view("\n\r\x85\xA8\xA9").contains(text[at - 1])) return at;
    }
    return std::nullopt;
}

}  // namespace

Result<Document, Unfit> read_yaml(std::string_view text) {
    if (const auto at = find_tag_directive(text)) {
        return error_at_line("has a %TAG directive, which is not supported under a schema",
                             line_at_offset(text, *at));
    }
    YamlEvents events(text);
    YamlComposer composer;
    while (const yaml_event_t* event = events.next()) {
        if (event->type == YAML_STREAM_END_EVENT) return std::move(composer).finish();
        if (auto error = composer.take(*event)) return *std::move(error);
    }
    return events.error();
}

}  // namespace gavel::api
