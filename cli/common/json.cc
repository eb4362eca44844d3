#include "cli/common/json.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "base/text_format.h"
#include "base/utf8.h"
#include "cli/common/json_view.h"

namespace gavel::cli {

namespace {

using nlohmann::json;

// The JSON library rejects a number that overflows a double, so this replaces each with 0.
std::string without_huge_numbers(std::string text) {
    constexpr std::string_view first_of_token = "\"-0123456789";
    std::size_t at = text.find_first_of(first_of_token);
    while (at < text.size()) {
        std::size_t end = at + 1;
        if (text[at] == '"') {
            while (end < text.size() && text[end] != '"') end += text[end] == '\\' ? 2 : 1;
            ++end;
        } else {
            end = std::min(text.find_first_not_of("+-.0123456789eE", end), text.size());
            if (JsonDocument(text.substr(at, end - at)).has_huge_number()) {
                text.replace(at, end - at, end - at, ' ');
                text[at] = '0';
            }
        }
        at = text.find_first_of(first_of_token, end);
    }
    return text;
}

// Receives the JSON library's SAX events.
struct ErrorFinder {
    std::size_t bytes_read = 0;

    static bool null() { return true; }
    static bool boolean(bool) { return true; }
    static bool number_integer(std::int64_t) { return true; }
    static bool number_unsigned(std::uint64_t) { return true; }
    static bool number_float(double, const std::string&) { return true; }
    static bool string(std::string&) { return true; }
    static bool binary(json::binary_t&) { return true; }
    static bool start_object(std::size_t) { return true; }
    static bool start_array(std::size_t) { return true; }
    static bool end_object() { return true; }
    static bool end_array() { return true; }
    static bool key(const std::string&) { return true; }
    bool parse_error(std::size_t at, const std::string&, const json::exception&) {
        bytes_read = at;
        return false;
    }
};

json json_number_of(std::string_view text) {
    if (const auto natural = parse_integer(text)) return *natural;
    if (const auto negative = parse_integer<std::int64_t>(text); negative.value_or(0) < 0)
        return *negative;
    double fraction = 0;
    std::from_chars(text.data(), text.data() + text.size(), fraction);
    if (json(fraction).dump() == text) return fraction;
    return json::binary(json::binary_t::container_type(text.begin(), text.end()));
}

// Arrays and objects are returned empty.
json shell_of(JsonView value) {
    if (value.is_string()) return value.text();
    if (value.is_object()) return json::object();
    if (value.is_array()) return json::array();
    if (value.is_null()) return nullptr;
    if (value.is_true() || value.raw() == "false") return value.is_true();
    return value.exists() ? json_number_of(value.raw()) : json(json::value_t::discarded);
}

// Writes the same layout as the JSON library, but also handles what is preserved as text.
struct TreeWriter {
    std::size_t indent;
    bool keeps_invalid_utf8;
    std::string out{};

    // Invalid UTF-8 is replaced, so that such a name cannot terminate the program.
    void write_string(const std::string& text) {
        if (keeps_invalid_utf8 || valid_utf8(text)) return append_json_string(out, text);
        out += json(text).dump(-1, ' ', false, json::error_handler_t::replace);
    }

    void write(const json& value, std::size_t level) {
        if (value.is_string()) return write_string(value.get_ref<const std::string&>());
        if (value.is_binary()) {
            out.append(value.get_binary().begin(), value.get_binary().end());
            return;
        }
        if (!value.is_structured() || value.empty()) {
            out += value.dump();
            return;
        }
        const auto begin_line = [&](std::size_t at_level) {
            if (indent > 0) out.append(1, '\n').append(indent * at_level, ' ');
        };
        const bool is_object = value.is_object();
        out += is_object ? '{' : '[';
        for (auto at = value.begin(); at != value.end(); ++at) {
            if (at != value.begin()) out += ',';
            begin_line(level + 1);
            if (is_object) {
                write_string(at.key());
                out += indent > 0 ? ": " : ":";
            }
            write(*at, level + 1);
        }
        begin_line(level);
        out += is_object ? '}' : ']';
    }
};

}  // namespace

// This does not recurse, because a file may be nested to any depth.
JsonView::operator json() const {
    json root = shell_of(*this);
    std::vector<std::pair<json*, Children>> open;
    if (is_structured()) open.emplace_back(&root, Children(*this));
    while (!open.empty()) {
        auto& [parent, rest] = open.back();
        if (rest.empty()) {
            open.pop_back();
            continue;
        }
        const JsonView value = parent->is_object() ? (*rest).member_value() : *rest;
        json& added = parent->is_object() ? (*parent)[(*rest).text()] : parent->emplace_back();
        added = shell_of(value);
        ++rest;
        if (value.is_structured()) open.emplace_back(&added, Children(value));
    }
    return root;
}

JsonDocument JsonDocument::of(const json& tree) {
    TreeWriter writer{.indent = 0, .keeps_invalid_utf8 = true};
    writer.write(tree, 0);
    return {std::move(writer.out), false};
}

json parse_json(std::string_view text) { return JsonDocument(std::string(text)).root(); }

// The JSON library knows the position. It takes a NUL for the end of the text.
std::optional<std::string> find_json_error(std::string_view text) {
    if (JsonDocument(std::string(text)).root().exists()) return std::nullopt;
    ErrorFinder finder;
    if (json::sax_parse(without_huge_numbers(std::string(text)), &finder))
        return json_position(text, text.find('\0'));
    const std::size_t bytes_read = std::min(finder.bytes_read, text.size());
    return json_position(text, std::max<std::size_t>(bytes_read, 1) - 1);
}

std::string json_position(std::string_view text, std::size_t at) {
    const std::string_view before = text.substr(0, at);
    const std::size_t line_begin = before.rfind('\n') + 1;
    return "line " + std::to_string(1 + std::ranges::count(before, '\n')) + ", column " +
           std::to_string(1 + count_characters(before.substr(line_begin)));
}

std::string write_json(const json& document, int indent) {
    TreeWriter writer{.indent = static_cast<std::size_t>(std::max(indent, 0)),
                      .keeps_invalid_utf8 = false};
    writer.write(document, 0);
    return std::move(writer.out);
}

std::string text_of(const json& object, const std::string& member) {
    if (!object.is_object()) return {};
    const auto found = object.find(member);
    if (found == object.end() || found->is_null()) return {};
    return found->is_string() ? found->get<std::string>() : write_json(*found);
}

std::uint64_t number_in(const json& object, const char* member) {
    const auto found = object.find(member);
    return found != object.end() && found->is_number_unsigned() ? found->get<std::uint64_t>() : 0;
}

std::string string_in(const json& object, const char* member) {
    const auto found = object.find(member);
    return found != object.end() && found->is_string() ? found->get<std::string>() : "";
}

json array_in(const json& object, const char* member) {
    const auto found = object.find(member);
    return found != object.end() && found->is_array() ? *found : json::array();
}

json object_in(const json& object, const char* member) {
    const auto found = object.find(member);
    return found != object.end() && found->is_object() ? *found : json::object();
}

std::vector<std::string> texts_in(const json& object, const char* member, const ElementText& text) {
    std::vector<std::string> texts;
    for (const json& each : array_in(object, member))
        texts.push_back(text               ? text(each)
                        : each.is_string() ? each.get<std::string>()
                                           : write_json(each));
    return texts;
}

bool flag_in(const json& object, const char* member, bool otherwise) {
    const auto found = object.find(member);
    return found != object.end() && found->is_boolean() ? found->get<bool>() : otherwise;
}

}  // namespace gavel::cli
