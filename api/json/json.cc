#include "api/json/json.h"

#include <absl/strings/str_replace.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cctype>
#include <charconv>
#include <cstring>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>

#include "base/base64.h"
#include "base/hex.h"
#include "base/str_append.h"
#include "base/utf8.h"
#include "statemachine/keys/content_types.h"

namespace gavel::api {
namespace {

constexpr int object_levels_max = 32;
constexpr int value_levels_max = 512;

// What stands for a byte in a JSON string.
struct Spelling {
    std::array<char, 7> letters{};
    std::uint8_t size{};
};

constexpr auto spellings = [] {
    constexpr std::string_view digits = "0123456789abcdef";
    std::array<Spelling, 256> all{};
    for (unsigned byte = 0; byte < all.size(); ++byte) {
        const bool is_control = byte < 0x20 || byte == 0x7F;
        all[byte] = is_control
                        ? Spelling{{'\\', 'u', '0', '0', digits[byte / 16], digits[byte % 16]}, 6}
                        : Spelling{{static_cast<char>(byte)}, 1};
    }
    all['"'] = {{'\\', '"'}, 2};
    all['\\'] = {{'\\', '\\'}, 2};
    all['\n'] = {{'\\', 'n'}, 2};
    all['\r'] = {{'\\', 'r'}, 2};
    all['\t'] = {{'\\', 't'}, 2};
    return all;
}();

// Returns the start of the text up to the first byte that must be escaped in a string, or that is
// `also`. The compiler tests each block with a few vector instructions.
std::string_view plain_start(std::string_view text, char also = '"') {
    constexpr std::size_t block = 16;
    const auto is_special = [also](char c) {
        return (c == '"') | (c == '\\') | (c == also) | (static_cast<unsigned char>(c) < 0x20);
    };
    std::size_t size = 0;
    for (; size + block <= text.size(); size += block) {
        std::array<std::uint8_t, block> found{};
        for (std::size_t at = 0; at < block; ++at) found[at] = is_special(text[size + at]) ? 1 : 0;
        if (std::bit_cast<std::array<std::uint64_t, 2>>(found) != std::array<std::uint64_t, 2>{})
            break;
    }
    while (size < text.size() && !is_special(text[size])) ++size;
    return text.substr(0, size);
}

// Most texts are field names and other short ones, for which the table is faster than blocks.
bool is_short_and_plain(std::string_view text) {
    if (text.size() > 32) return false;
    std::size_t size = 0;
    for (const char c : text) size += spellings[static_cast<unsigned char>(c)].size;
    return size == text.size();
}

void append_escaped(std::string& out, std::string_view text) {
    const std::string_view plain = is_short_and_plain(text) ? text : plain_start(text, '\x7F');
    out += plain;
    text.remove_prefix(plain.size());
    if (text.empty()) return;
    std::size_t size = 0;
    for (const char c : text) size += spellings[static_cast<unsigned char>(c)].size;
    // Each spelling is copied whole, and the next one writes over what is too much.
    const std::size_t end = out.size() + size;
    out.resize(end + sizeof(Spelling));
    char* at = out.data() + end - size;
    for (const char c : text) {
        const Spelling& spelling = spellings[static_cast<unsigned char>(c)];
        std::memcpy(at, &spelling, sizeof spelling);
        at += spelling.size;
    }
    out.resize(end);
}

// Lines and columns count from 1, and a column is a character.
std::string syntax_error_at(std::string_view text, std::size_t offset) {
    const auto before = text.substr(0, offset);
    const auto line = before.substr(before.rfind('\n') + 1);
    return "is not valid JSON at line " + std::to_string(std::ranges::count(before, '\n') + 1) +
           ", column " + std::to_string(count_characters(line) + 1);
}

// Walks over JSON text (RFC 8259) of which it is known to be UTF-8. Each function takes what it
// names and says whether it was there; the first one that was not leaves `error()`.
class Scanner {
public:
    Scanner(std::string_view text, int levels_max, bool unique_names)
        : text_(text), levels_max_(levels_max), unique_names_(unique_names) {}

    bool whole_value() { return value(1, nullptr) && at_end(); }
    bool whole_object(std::vector<JsonField>& fields) { return object(1, &fields) && at_end(); }
    bool whole_array(std::vector<JsonField>& items, std::size_t most) {
        return array(1, &items, most) && at_end();
    }
    std::string error() const { return error_.empty() ? syntax_error_at(text_, at_) : error_; }

private:
    void skip_blanks() {
        while (at_ < text_.size() && (text_[at_] == ' ' || text_[at_] == '\n' ||
                                      text_[at_] == '\r' || text_[at_] == '\t')) {
            ++at_;
        }
    }
    bool take(char c) {
        if (at_ >= text_.size() || text_[at_] != c) return false;
        ++at_;
        return true;
    }
    bool take(std::string_view word) {
        if (!text_.substr(at_).starts_with(word)) return false;
        at_ += word.size();
        return true;
    }
    bool at_end() {
        skip_blanks();
        return at_ == text_.size();
    }

    // The value is described in `field`, unless that is null.
    bool value(int level, JsonField* field) {
        skip_blanks();
        if (at_ >= text_.size()) return false;
        const auto start = at_;
        const JsonField::Kind kind = json_kind_of(text_[at_]);
        if (!value_of_kind(kind, level, field != nullptr ? &field->text : nullptr)) return false;
        if (field != nullptr) {
            field->kind = kind;
            field->raw = text_.substr(start, at_ - start);
        }
        skip_blanks();
        return true;
    }

    bool value_of_kind(JsonField::Kind kind, int level, std::string* text) {
        switch (kind) {
            case JsonField::Kind::object:
                return object(level, nullptr);
            case JsonField::Kind::array:
                return array(level, nullptr, 0);
            case JsonField::Kind::text:
                return string(text);
            case JsonField::Kind::boolean:
                return take("true") || take("false");
            case JsonField::Kind::null:
                return take("null");
            case JsonField::Kind::number:
                break;
        }
        return number();
    }

    bool object(int level, std::vector<JsonField>* fields) {
        skip_blanks();
        if (!within(level) || !take('{')) return false;
        skip_blanks();
        if (take('}')) return true;
        std::set<std::string> names;
        do {
            std::string name;
            skip_blanks();
            if (!string(&name)) return false;
            if (unique_names_ && !names.insert(name).second) {
                error_ = "contains the field \"" + name + "\" more than once";
                return false;
            }
            skip_blanks();
            if (fields != nullptr) fields->push_back({.name = std::move(name)});
            if (!take(':') || !value(level + 1, fields != nullptr ? &fields->back() : nullptr))
                return false;
        } while (take(','));
        return take('}');
    }

    bool array(int level, std::vector<JsonField>* items, std::size_t most) {
        skip_blanks();
        if (!within(level) || !take('[')) return false;
        skip_blanks();
        if (take(']')) return true;
        do {
            if (items != nullptr && items->size() == most) {
                error_ = "has more than " + std::to_string(most) + " elements";
                return false;
            }
            if (!value(level + 1, items != nullptr ? &items->emplace_back() : nullptr))
                return false;
        } while (take(','));
        return take(']');
    }

    bool within(int level) {
        if (level > levels_max_)
            error_ =
                "is nested too deeply: the limit is " + std::to_string(levels_max_) + " levels";
        return level <= levels_max_;
    }

    bool string(std::string* into) {
        if (!take('"')) return false;
        for (;;) {
            const std::string_view plain = plain_start(text_.substr(at_));
            if (into != nullptr) *into += plain;
            at_ += plain.size();
            if (take('"')) return true;
            if (!take('\\') || !escape(into)) return false;
        }
    }

    bool escape(std::string* into) {
        constexpr std::string_view letters = "\"\\/bfnrtu";
        constexpr std::string_view meanings = "\"\\/\b\f\n\r\t";
        const auto letter = at_ < text_.size() ? letters.find(text_[at_]) : std::string_view::npos;
        if (letter == std::string_view::npos) return false;
        ++at_;
        if (letter < meanings.size()) {
            if (into != nullptr) *into += meanings[letter];
            return true;
        }
        std::uint32_t point = 0;
        if (!code_unit(point) || (point >= 0xDC00 && point <= 0xDFFF)) return false;
        if (point >= 0xD800 && point <= 0xDBFF) {
            std::uint32_t low = 0;
            if (!take("\\u") || !code_unit(low) || low < 0xDC00 || low > 0xDFFF) return false;
            point = 0x10000 + ((point - 0xD800) << 10U) + (low - 0xDC00);
        }
        if (into != nullptr) append_utf8(*into, point);
        return true;
    }

    bool code_unit(std::uint32_t& unit) {
        if (text_.size() - at_ < 4) return false;
        const auto parsed = parse_hex(text_.substr(at_, 4));
        at_ += 4;
        unit = static_cast<std::uint32_t>(parsed.value_or(0));
        return parsed.has_value();
    }

    bool digits() {
        const auto start = at_;
        while (at_ < text_.size() && text_[at_] >= '0' && text_[at_] <= '9') ++at_;
        return at_ > start;
    }

    bool number() {
        take('-');
        if (!take('0') && !digits()) return false;
        if (take('.') && !digits()) return false;
        if (take('e') || take('E')) {
            if (!take('+')) take('-');
            return digits();
        }
        return true;
    }

    std::string_view text_;
    std::size_t at_{};
    int levels_max_;
    bool unique_names_;
    std::string error_{};
};

}  // namespace

void JsonWriter::separate() {
    if (comma_) out_ += ',';
    comma_ = true;
}

JsonWriter& JsonWriter::open(char bracket) {
    separate();
    out_ += bracket;
    comma_ = false;
    return *this;
}

JsonWriter& JsonWriter::close(char bracket) {
    out_ += bracket;
    comma_ = true;
    return *this;
}

JsonWriter& JsonWriter::key(std::string_view name) {
    text(name);
    out_ += ':';
    comma_ = false;
    return *this;
}

JsonWriter& JsonWriter::text(std::string_view value) {
    separate();
    out_ += '"';
    append_escaped(out_, value);
    out_ += '"';
    return *this;
}

JsonWriter& JsonWriter::base64(std::string_view bytes) {
    separate();
    out_ += '"';
    append_base64(out_, bytes);
    out_ += '"';
    return *this;
}

JsonWriter& JsonWriter::number(std::uint64_t value) {
    separate();
    char digits[24];
    const auto end = std::to_chars(digits, digits + sizeof(digits), value).ptr;
    out_.append(digits, static_cast<std::size_t>(end - digits));
    return *this;
}

JsonWriter& JsonWriter::flag(bool value) {
    separate();
    out_ += value ? "true" : "false";
    return *this;
}

JsonWriter& JsonWriter::null() {
    separate();
    out_ += "null";
    return *this;
}

JsonWriter& JsonWriter::raw(std::string_view json) {
    separate();
    const auto start = out_.size();
    out_ += json;
    // Within JSON a line break can only be insignificant, and an event must stay on one line.
    for (const char line_break : {'\n', '\r'}) {
        for (auto at = start; (at = out_.find(line_break, at)) != out_.npos;) out_[at] = ' ';
    }
    return *this;
}

JsonField::Kind json_kind_of(char first) {
    if (first == '"') return JsonField::Kind::text;
    if (first == '{') return JsonField::Kind::object;
    if (first == '[') return JsonField::Kind::array;
    if (first == 't' || first == 'f') return JsonField::Kind::boolean;
    return first == 'n' ? JsonField::Kind::null : JsonField::Kind::number;
}

Result<std::vector<JsonField>, Unfit> parse_json_object(std::string_view text) {
    if (text.empty()) return Unfit{"is missing"};
    if (!valid_utf8(text)) return Unfit{"is not valid UTF-8"};
    std::vector<JsonField> fields;
    Scanner scanner(text, object_levels_max, true);
    if (scanner.whole_object(fields)) return fields;
    if (is_json(text)) {
        const char first = text[text.find_first_not_of(" \t\r\n")];
        if (first == '[') return Unfit{"must be a JSON object, not an array"};
        if (first != '{') return Unfit{"must be a JSON object"};
    }
    return Unfit{scanner.error()};
}

Result<std::vector<JsonField>, Unfit> parse_json_array(std::string_view text, std::size_t most) {
    if (!valid_utf8(text)) return Unfit{"is not valid UTF-8"};
    std::vector<JsonField> items;
    Scanner scanner(text, object_levels_max, true);
    if (scanner.whole_array(items, most)) return items;
    if (is_json(text) && text[text.find_first_not_of(" \t\r\n")] != '[')
        return Unfit{"must be a JSON array"};
    return Unfit{scanner.error()};
}

bool is_json(std::string_view text) {
    return valid_utf8(text) && Scanner(text, value_levels_max, false).whole_value();
}

std::optional<Unfit> check_json(std::string_view text) {
    Scanner scanner(text, value_levels_max, false);
    if (!valid_utf8(text)) {
        std::size_t valid = 0;
        while (const std::size_t length = utf8_length(text.substr(valid))) valid += length;
        return Unfit{syntax_error_at(text, valid) + ": the text is not UTF-8"};
    }
    if (scanner.whole_value()) return std::nullopt;
    if (text.empty()) return Unfit{"is empty, which is not valid JSON"};
    if (text.starts_with("\xEF\xBB\xBF"))
        return Unfit{scanner.error() + ": remove the byte-order mark"};
    const bool is_bare_word = std::isalpha(static_cast<unsigned char>(text.front())) != 0;
    return Unfit{scanner.error() + (is_bare_word ? ": a JSON string needs double quotes" : "")};
}

bool numbers_are_readable(std::string_view json) {
    // Nothing else of JSON is refused there.
    return nlohmann::json::accept(json);
}

std::string pointer_segment(std::string_view name) {
    return absl::StrReplaceAll(for_abseil(name), {{"~", "~0"}, {"/", "~1"}});
}

bool is_json_type(std::string_view content_type) {
    return statemachine::form_required_by(content_type) == statemachine::ValueForm::json;
}

}  // namespace gavel::api
