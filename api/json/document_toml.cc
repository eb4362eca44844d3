#include <toml++/toml.h>

#include <algorithm>
#include <cmath>
#include <format>
#include <optional>
#include <sstream>
#include <utility>

#include "api/json/document.h"

namespace gavel::api {
namespace {

// Returns the offset of the last character of the string that starts at `at`.
std::size_t end_of_toml_string(std::string_view text, std::size_t at) {
    const char quote = text[at];
    const std::string_view three = quote == '"' ? R"(""")" : "'''";
    const auto delimiter = text.substr(at).starts_with(three) ? three : three.substr(0, 1);
    for (at += delimiter.size(); at < text.size(); ++at) {
        if (quote == '"' && text[at] == '\\') {
            ++at;
        } else if (text.substr(at).starts_with(delimiter)) {
            // A multi-line string may end with quotes of its own.
            return delimiter == three ? std::min(text.find_first_not_of(quote, at), text.size()) - 1
                                      : at;
        }
    }
    return text.size();
}

// toml++ does not limit dotted keys, and a long one overflows its stack. This finds what exceeds
// the limits before it runs, and leaves all errors of syntax to it.
std::optional<Unfit> check_toml_limits(std::string_view text) {
    std::vector<std::size_t> outer_levels;  // It has one element for each open bracket.
    std::size_t levels = 0;
    std::size_t dots = 0;  // These belong to the current key or number.
    std::size_t key_dots = 0;
    std::size_t tables = 0;
    std::size_t values = 0;
    bool is_in_value = false;
    for (std::size_t at = 0; at < text.size(); ++at) {
        const char c = text[at];
        if (c == '"' || c == '\'') at = end_of_toml_string(text, at);
        if (c == '#') at = std::min(text.find('\n', at), text.size()) - 1;
        if (c == '.') ++dots;
        if (c == '=' || c == ',') ++values;
        if (c == '=') {
            tables += key_dots = dots;
            is_in_value = true;
        } else if (c == '[' || c == '{') {
            outer_levels.push_back(levels);
            levels += std::exchange(key_dots, 0) + 1;
        } else if ((c == ']' || c == '}') && !outer_levels.empty()) {
            if (!is_in_value && outer_levels.size() == 1) ++tables;
            if (!is_in_value) tables += dots;
            levels = outer_levels.back();
            outer_levels.pop_back();
        } else if (c == '\n' && outer_levels.empty()) {
            is_in_value = false;
        }
        if (c == ',' || c == '\n') key_dots = 0;
        if (std::string_view("=,[]{}\n").contains(c)) dots = 0;

        if (levels + dots > Document::levels_max)
            return nested_too_deeply_at(line_at_offset(text, at));
        if (values > Document::nodes_max) return too_many_nodes_at(line_at_offset(text, at));
        if (tables > Document::toml_tables_max) {
            return error_at_line(std::format("has more than {} table headers and dots in keys",
                                             Document::toml_tables_max),
                                 line_at_offset(text, at));
        }
    }
    return std::nullopt;
}

// Dates and times become strings in the form of RFC 3339.
Document::Node toml_scalar(const toml::node& value) {
    if (const auto* text = value.as_string())
        return {.kind = Document::Kind::string, .text = text->get()};
    if (const auto* number = value.as_integer()) return {.text = std::to_string(number->get())};
    if (const auto* number = value.as_floating_point())
        return {.text = std::format("{}", number->get())};
    if (const auto* flag = value.as_boolean()) return {.text = flag->get() ? "true" : "false"};
    std::ostringstream text;
    if (const auto* date = value.as_date()) text << date->get();
    if (const auto* time = value.as_time()) text << time->get();
    if (const auto* both = value.as_date_time()) text << both->get();
    return {.kind = Document::Kind::string, .text = text.str()};
}

Result<Document::Index, Unfit> add_toml_node(Document& document, const toml::node& value) {
    const std::uint32_t line = value.source().begin.line;
    Document::Node node;
    if (const auto* table = value.as_table()) {
        node.kind = Document::Kind::object;
        for (const auto& [key, member] : *table) {
            const auto index = add_toml_node(document, member);
            if (!index) return index;
            node.entries.push_back({std::string(key.str()), *index, key.source().begin.line});
        }
    } else if (const auto* array = value.as_array()) {
        node.kind = Document::Kind::array;
        for (const toml::node& element : *array) {
            const auto index = add_toml_node(document, element);
            if (!index) return index;
            node.entries.push_back({.node = *index, .line = element.source().begin.line});
        }
    } else if (value.is_floating_point() && !std::isfinite(value.as_floating_point()->get())) {
        return number_out_of_range_at(line);
    } else {
        node = toml_scalar(value);
    }
    return document.add(std::move(node), line);
}

}  // namespace

Result<Document, Unfit> read_toml(std::string_view text) try {
    if (auto error = check_toml_limits(text)) return *std::move(error);
    Document document;
    const auto root = add_toml_node(document, toml::parse(text));
    if (!root) return root.error();
    document.roots.push_back({.node = *root, .line = 1});
    return document;
} catch (const toml::parse_error& error) {
    // toml++ cuts a long description at any byte.
    std::string_view why = valid_utf8_start(error.description());
    if (why.starts_with("Error while parsing ") && why.contains(": "))
        why.remove_prefix(why.find(": ") + 2);
    return error_at_line("is not valid TOML: " + std::string(why), error.source().begin.line);
}

}  // namespace gavel::api
