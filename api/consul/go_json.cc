#include "api/consul/go_json.h"

#include <algorithm>

#include "api/consul/go_text.h"
#include "api/http.h"

namespace gavel::api::consul {
namespace {

constexpr std::size_t list_elements_max = 1'024;

std::string_view trim_json(std::string_view json) {
    constexpr std::string_view whitespace = " \t\r\n";
    json.remove_prefix(std::min(json.find_first_not_of(whitespace), json.size()));
    return json.substr(0, json.find_last_not_of(whitespace) + 1);
}

// The text must be valid JSON.
std::string_view kind_of(std::string_view json) {
    switch (json.front()) {
        case '{':
            return "object";
        case '[':
            return "array";
        case '"':
            return "string";
        case 't':
        case 'f':
            return "bool";
        default:
            return "number";
    }
}

// Returns whether the text ends inside brackets or quotes.
bool is_truncated(std::string_view json) {
    std::ptrdiff_t depth = 0;
    bool in_string = false;
    for (std::size_t at = 0; at < json.size(); ++at) {
        const char c = json[at];
        if (c == '"') in_string = !in_string;
        if (in_string && c == '\\') ++at;
        if (!in_string && (c == '{' || c == '[')) ++depth;
        if (!in_string && (c == '}' || c == ']')) --depth;
    }
    return in_string || depth > 0;
}

// Moves the string at the start of `json` to `out`, with Go's escapes.
void copy_string(std::string_view& json, std::string& out) {
    out += '"';
    std::size_t at = 1;
    for (;; ++at) {
        const std::size_t special = json.find_first_of("\"\\<>&\xE2", at);
        out.append(json.substr(at, special - at));
        at = special;
        const auto rest = json.substr(at);
        if (rest.front() == '"') break;
        if (rest.front() == '\\') {
            out.append(json.substr(at++, 2));
        } else if (rest.starts_with("\xE2\x80\xA8") || rest.starts_with("\xE2\x80\xA9")) {
            out += rest[2] == '\xA8' ? "\\u2028" : "\\u2029";
            at += 2;
        } else if (rest.front() == '\xE2') {
            out += '\xE2';
        } else {
            out += rest.front() == '<' ? "\\u003c" : rest.front() == '>' ? "\\u003e" : "\\u0026";
        }
    }
    out += '"';
    json.remove_prefix(at + 1);
}

}  // namespace

GoObject::GoObject(std::string_view json, std::string_view type, std::string path)
    : path_(std::move(path)) {
    error_ = go_json_error(json, '{', type);
    if (error_ || is_json_null(json)) return;
    auto fields = parse_json_object(json);
    if (fields) {
        fields_ = *std::move(fields);
    } else {
        error_ = "the body " + fields.error().why;
    }
}

void GoObject::fail(std::string message) {
    if (!error_) error_ = std::move(message);
}

void GoObject::allow_only(std::initializer_list<std::string_view> names) {
    for (const JsonField& field : fields_) {
        const auto matches = [given = lower(field.name)](std::string_view name) {
            return lower(name) == given;
        };
        if (std::ranges::none_of(names, matches))
            return fail("json: unknown field " + go_quoted(field.name));
    }
}

bool GoObject::contains(std::string_view name) const {
    return std::ranges::any_of(fields_, [wanted = lower(name)](const JsonField& field) {
        return lower(field.name) == wanted;
    });
}

const JsonField* GoObject::find(std::string_view name) const {
    const auto last = std::find_if(
        fields_.rbegin(), fields_.rend(), [wanted = lower(name)](const JsonField& field) {
            return field.kind != JsonField::Kind::null && lower(field.name) == wanted;
        });
    return last != fields_.rend() ? &*last : nullptr;
}

const JsonField* GoObject::find_typed(std::string_view name, JsonField::Kind kind,
                                      std::string_view type) {
    const JsonField* field = find(name);
    if (field == nullptr || field->kind == kind) return field;
    fail_type_mismatch(kind_of(field->raw), name, type);
    return nullptr;
}

void GoObject::fail_type_mismatch(std::string_view found, std::string_view name,
                                  std::string_view type) {
    fail("json: cannot unmarshal " + std::string(found) + " into Go struct field " + path_ + '.' +
         std::string(name) + " of type " + std::string(type));
}

std::optional<std::string> GoObject::text(std::string_view name) {
    const JsonField* field = find_typed(name, JsonField::Kind::text, "string");
    return field != nullptr ? std::optional(field->text) : std::nullopt;
}

std::uint64_t GoObject::number(std::string_view name) {
    const JsonField* field = find_typed(name, JsonField::Kind::number, "uint64");
    if (field == nullptr) return 0;
    const auto number = parse_go_number(field->raw);
    if (!number) fail_type_mismatch("number " + std::string(field->raw), name, "uint64");
    return number ? *number : 0;
}

bool GoObject::flag(std::string_view name) {
    const JsonField* field = find_typed(name, JsonField::Kind::boolean, "bool");
    return field != nullptr && field->raw == "true";
}

std::vector<JsonField> GoObject::list(std::string_view name, JsonField::Kind kind,
                                      std::string_view type) {
    const JsonField* field = find_typed(name, JsonField::Kind::array, "[]" + std::string(type));
    if (field == nullptr) return {};
    auto elements = parse_json_array(field->raw, list_elements_max);
    if (!elements) {
        fail(std::string(name) + ' ' + elements.error().why);
        return {};
    }
    for (const JsonField& element : *elements) {
        if (element.kind == kind) continue;
        fail_type_mismatch(element.kind == JsonField::Kind::null ? "null" : kind_of(element.raw),
                           name, type);
        return {};
    }
    return *std::move(elements);
}

std::string_view GoObject::object(std::string_view name) {
    const JsonField* field = find_typed(name, JsonField::Kind::object, "object");
    return field != nullptr ? field->raw : std::string_view();
}

bool is_json_null(std::string_view json) { return trim_json(json) == "null"; }

std::optional<std::string> go_json_error(std::string_view json, char bracket,
                                         std::string_view type) {
    json = trim_json(json);
    if (json.empty()) return "EOF";
    if (!is_json(json)) return is_truncated(json) ? "unexpected EOF" : "the body is not valid JSON";
    if (json.front() == bracket || json == "null") return std::nullopt;
    return "json: cannot unmarshal " + std::string(kind_of(json)) + " into Go value of type " +
           std::string(type);
}

std::size_t escaped_size(std::string_view text) {
    constexpr std::string_view escaped = "\"\\<>&\xE2";
    const auto grows = [escaped](char c) {
        return static_cast<unsigned char>(c) < 0x20 || escaped.find(c) != std::string_view::npos;
    };
    return text.size() + 5 * static_cast<std::size_t>(std::ranges::count_if(text, grows));
}

std::string format_like_go(std::string_view json, bool is_pretty) {
    std::string out;
    out.reserve(json.size());
    std::size_t depth = 0;
    const auto new_line = [&] { out.append(1, '\n').append(4 * depth, ' '); };
    while (!json.empty()) {
        const char c = json.front();
        if (c == '"') {
            copy_string(json, out);
        } else if (!is_pretty || json.starts_with("[]") || json.starts_with("{}")) {
            const auto plain = json.substr(0, is_pretty ? 2 : json.find('"'));
            out += plain;
            json.remove_prefix(plain.size());
        } else {
            if (c == ']' || c == '}') {
                --depth;
                new_line();
            }
            out += c;
            if (c == '[' || c == '{') ++depth;
            if (c == '[' || c == '{' || c == ',') new_line();
            if (c == ':') out += ' ';
            json.remove_prefix(1);
        }
    }
    if (is_pretty) out += '\n';
    return out;
}

}  // namespace gavel::api::consul
