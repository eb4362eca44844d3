#include "api/consul/go_formats.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>
#include <utility>

#include "api/http.h"
#include "api/text.h"
#include "base/hex.h"
#include "base/utf8.h"

namespace gavel::api::consul {
namespace {

std::string_view take_while(std::string_view& text, bool (*matches)(char)) {
    const auto size =
        static_cast<std::size_t>(std::ranges::find_if_not(text, matches) - text.begin());
    const auto taken = text.substr(0, size);
    text.remove_prefix(size);
    return taken;
}

std::optional<std::int64_t> nanoseconds_of(std::string_view unit) {
    constexpr std::int64_t second = 1'000'000'000;
    constexpr auto units =
        std::to_array<std::pair<std::string_view, std::int64_t>>({{"ns", 1},
                                                                  {"us", 1'000},
                                                                  {"\xC2\xB5s", 1'000},
                                                                  {"\xCE\xBCs", 1'000},
                                                                  {"ms", 1'000'000},
                                                                  {"s", second},
                                                                  {"m", 60 * second},
                                                                  {"h", 3'600 * second}});
    for (const auto& [name, nanoseconds] : units) {
        if (name == unit) return nanoseconds;
    }
    return std::nullopt;
}

// Returns false on overflow.
bool add_amount(std::int64_t& sum, std::string_view whole, std::string_view fraction,
                std::int64_t unit) {
    std::int64_t amount = 0;
    if (!whole.empty() && std::from_chars(whole.begin(), whole.end(), amount).ec != std::errc{})
        return false;
    // The loop starts at the last digit, so that no digit is rounded away before it has carried.
    std::int64_t part = 0;
    for (auto digit = fraction.rbegin(); digit != fraction.rend(); ++digit)
        part = (part + (*digit - '0') * unit) / 10;
    return !__builtin_mul_overflow(amount, unit, &amount) &&
           !__builtin_add_overflow(amount, part, &amount) &&
           !__builtin_add_overflow(sum, amount, &sum);
}

bool is_printable_point(char32_t point) {
    constexpr auto hidden = std::to_array<std::pair<char32_t, char32_t>>({{0, 0x1F},
                                                                          {0x7F, 0xA0},
                                                                          {0xAD, 0xAD},
                                                                          {0x1680, 0x1680},
                                                                          {0x2000, 0x200F},
                                                                          {0x2028, 0x202F},
                                                                          {0x205F, 0x206F},
                                                                          {0x3000, 0x3000},
                                                                          {0xE000, 0xF8FF},
                                                                          {0xFEFF, 0xFEFF}});
    return std::ranges::none_of(hidden, [point](const auto& range) {
        return point >= range.first && point <= range.second;
    });
}

constexpr std::size_t list_elements_max = 1'024;

// The text must be valid JSON.
std::string_view kind_of(std::string_view json) {
    // The names are in the order of JsonField::Kind.
    constexpr std::array names{"string", "number", "object", "array", "bool", "null"};
    return names.at(static_cast<std::size_t>(json_kind_of(json.front())));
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
    static constexpr auto is_special = [] {
        std::array<bool, 256> table{};
        for (const char c : std::string_view("\"\\<>&\xE2"))
            table[static_cast<unsigned char>(c)] = true;
        return table;
    }();
    out += '"';
    std::size_t at = 1;
    for (;; ++at) {
        std::size_t special = at;
        while (!is_special[static_cast<unsigned char>(json[special])]) ++special;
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

Result<std::chrono::nanoseconds, Unfit> parse_go_duration(std::string_view text) {
    const std::string whole_text = go_quoted(text);
    const auto invalid = [&] { return Unfit{"time: invalid duration " + whole_text}; };
    const bool is_negative = text.starts_with('-');
    if (is_negative || text.starts_with('+')) text.remove_prefix(1);
    if (text == "0") return std::chrono::nanoseconds(0);
    if (text.empty()) return invalid();

    std::int64_t sum = 0;
    while (!text.empty()) {
        const auto whole = take_while(text, is_digit);
        std::string_view fraction;
        if (text.starts_with('.')) {
            text.remove_prefix(1);
            fraction = take_while(text, is_digit);
        }
        if (whole.empty() && fraction.empty()) return invalid();
        const auto name = take_while(text, [](char c) { return c != '.' && !is_digit(c); });
        if (name.empty()) return Unfit{"time: missing unit in duration " + whole_text};
        const auto unit = nanoseconds_of(name);
        if (!unit)
            return Unfit{"time: unknown unit " + go_quoted(name) + " in duration " + whole_text};
        if (!add_amount(sum, whole, fraction, *unit)) return invalid();
    }
    return std::chrono::nanoseconds(is_negative ? -sum : sum);
}

std::string format_go_duration(std::chrono::seconds duration) {
    const auto seconds = duration.count();
    std::string text;
    if (seconds >= 3'600) text += std::to_string(seconds / 3'600) + 'h';
    if (seconds >= 60) text += std::to_string(seconds / 60 % 60) + 'm';
    return text + std::to_string(seconds % 60) + 's';
}

Result<std::uint64_t, Unfit> parse_go_number(std::string_view text) {
    std::uint64_t number = 0;
    const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
    if (error == std::errc{} && end == text.end()) return number;
    const char* why =
        error == std::errc::result_out_of_range ? "value out of range" : "invalid syntax";
    return Unfit{"strconv.ParseUint: parsing " + go_quoted(text) + ": " + why};
}

std::string go_quoted(std::string_view text) {
    constexpr std::string_view escaped = "\"\\\a\b\f\n\r\t\v";
    constexpr std::string_view letters = "\"\\abfnrtv";
    std::string quoted = "\"";
    while (!text.empty()) {
        const auto byte = static_cast<unsigned char>(text.front());
        const auto character = text.substr(0, std::max<std::size_t>(utf8_length(text), 1));
        std::size_t at = 0;
        if (const auto letter = escaped.find(text.front()); letter != std::string_view::npos) {
            quoted.append(1, '\\').append(1, letters[letter]);
        } else if (character.size() == 1 && (byte < 0x20 || byte >= 0x7F)) {
            quoted += "\\x" + hex(byte, 2);
        } else if (const char32_t point = next_code_point(character, at);
                   !is_printable_point(point)) {
            quoted += "\\u" + hex(point, 4);
        } else {
            quoted += character;
        }
        text.remove_prefix(character.size());
    }
    return quoted + '"';
}

bool is_printable(std::string_view text) {
    for (std::size_t at = 0; at < text.size();) {
        if (!is_printable_point(next_code_point(text, at))) return false;
    }
    return true;
}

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
        fail_type_mismatch(kind_of(element.raw), name, type);
        return {};
    }
    return *std::move(elements);
}

std::string_view GoObject::object(std::string_view name) {
    const JsonField* field = find_typed(name, JsonField::Kind::object, "object");
    return field != nullptr ? field->raw : std::string_view();
}

bool is_json_null(std::string_view json) { return trimmed(json, json_blanks) == "null"; }

std::optional<std::string> go_json_error(std::string_view json, char bracket,
                                         std::string_view type) {
    json = trimmed(json, json_blanks);
    if (json.empty()) return "EOF";
    if (!is_json(json)) return is_truncated(json) ? "unexpected EOF" : "the body is not valid JSON";
    if (json.front() == bracket || json == "null") return std::nullopt;
    return "json: cannot unmarshal " + std::string(kind_of(json)) + " into Go value of type " +
           std::string(type);
}

std::size_t escaped_size(std::string_view text) {
    constexpr std::string_view escaped = "\"\\<>&\xE2";
    const auto grows = [escaped](char c) {
        return static_cast<unsigned char>(c) < 0x20 || escaped.contains(c);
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
