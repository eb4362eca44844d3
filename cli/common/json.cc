#include "cli/common/json.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <cstdlib>
#include <limits>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "base/utf8.h"

namespace gavel::cli {

namespace {

using nlohmann::json;

// Checks the syntax of RFC 8259, section 6, because strtod also accepts other forms.
bool is_json_number(std::string_view text) {
    const auto take_one_of = [&text](std::string_view characters) {
        const bool found = !text.empty() && characters.contains(text.front());
        if (found) text.remove_prefix(1);
        return found;
    };
    const auto take_digits = [&text] {
        const std::size_t count = std::min(text.find_first_not_of("0123456789"), text.size());
        text.remove_prefix(count);
        return count;
    };
    take_one_of("-");
    if (!take_one_of("0") && take_digits() == 0) return false;
    if (take_one_of(".") && take_digits() == 0) return false;
    if (take_one_of("eE")) {
        take_one_of("+-");
        if (take_digits() == 0) return false;
    }
    return text.empty();
}

// The JSON library rejects a number that overflows a double.
bool overflows_double(const char* number, std::size_t length) {
    const std::string_view text(number, length);
    const bool may_overflow = length > std::numeric_limits<double>::max_exponent10 ||
                              text.find_first_of("eE") != std::string_view::npos;
    return may_overflow && is_json_number(text) && std::isinf(std::strtod(number, nullptr));
}

// Returns the numbers in `text`, in order. In `readable`, which is a copy of `text`, it replaces
// those that overflow a double with 0.
std::vector<std::string_view> take_numbers(std::string_view text, std::string& readable) {
    constexpr std::string_view first_of_token = "\"-0123456789";
    std::vector<std::string_view> numbers;
    std::size_t at = text.find_first_of(first_of_token);
    while (at < text.size()) {
        std::size_t end = at + 1;
        if (text[at] == '"') {
            while (end < text.size() && text[end] != '"') end += text[end] == '\\' ? 2 : 1;
            ++end;
        } else {
            end = std::min(text.find_first_not_of("+-.0123456789eE", end), text.size());
            numbers.push_back(text.substr(at, end - at));
            if (overflows_double(readable.c_str() + at, end - at)) {
                readable.replace(at, end - at, end - at, ' ');
                readable[at] = '0';
            }
        }
        at = text.find_first_of(first_of_token, end);
    }
    return numbers;
}

// Builds a document from the JSON library's SAX events.
class DocumentBuilder {
public:
    explicit DocumentBuilder(const std::vector<std::string_view>& numbers) : numbers_(numbers) {}

    bool null() { return add(nullptr); }
    bool boolean(bool value) { return add(value); }
    bool number_integer(std::int64_t value) { return number(value); }
    bool number_unsigned(std::uint64_t value) { return number(value); }
    bool number_float(double value, const std::string&) { return number(value); }
    bool string(std::string& value) { return add(std::move(value)); }
    bool binary(json::binary_t&) { return false; }
    bool start_object(std::size_t) { return begin(json::object()); }
    bool start_array(std::size_t) { return begin(json::array()); }
    bool end_object() { return end(); }
    bool end_array() { return end(); }
    bool key(const std::string& name) {
        member_ = &(*open_.back())[name];
        return true;
    }
    bool parse_error(std::size_t at, const std::string&, const json::exception&) {
        error_ = at;
        return false;
    }

    json take() { return std::move(root_); }
    std::size_t error() const { return error_; }

private:
    bool number(const json& value) {
        if (next_ == numbers_.size()) return false;
        const std::string_view text = numbers_[next_++];
        if (value.dump() == text) return add(value);
        return add(json::binary(json::binary_t::container_type(text.begin(), text.end())));
    }
    json& put(json value) {
        if (open_.empty()) return root_ = std::move(value);
        if (open_.back()->is_object()) return *member_ = std::move(value);
        return open_.back()->emplace_back(std::move(value));
    }
    bool add(json value) {
        put(std::move(value));
        return true;
    }
    bool begin(json empty) {
        open_.push_back(&put(std::move(empty)));
        return true;
    }
    bool end() {
        open_.pop_back();
        return true;
    }

    const std::vector<std::string_view>& numbers_;
    std::size_t next_ = 0;
    json root_;
    std::vector<json*> open_;  // This is the path from the root to the current container.
    json* member_ = nullptr;   // This is the member whose name was read last.
    std::size_t error_ = 0;
};

bool has_preserved_number(const json& document) {
    if (!document.is_structured()) return document.is_binary();
    return std::any_of(document.begin(), document.end(), has_preserved_number);
}

// Invalid UTF-8 is replaced, so that such a name cannot terminate the program.
std::string dump(const json& document, int indent) {
    return document.dump(indent, ' ', false, json::error_handler_t::replace);
}

// Writes the same layout as the JSON library, but also handles numbers that are preserved as text.
void write(const json& value, std::size_t indent, std::size_t level, std::string& into) {
    if (value.is_binary()) {
        const auto& text = value.get_binary();
        into.append(text.begin(), text.end());
        return;
    }
    if (!value.is_structured() || value.empty()) {
        into += dump(value, -1);
        return;
    }
    const auto begin_line = [&](std::size_t at_level) {
        if (indent > 0) into.append(1, '\n').append(indent * at_level, ' ');
    };
    const bool is_object = value.is_object();
    into += is_object ? '{' : '[';
    for (auto at = value.begin(); at != value.end(); ++at) {
        if (at != value.begin()) into += ',';
        begin_line(level + 1);
        if (is_object) into.append(dump(at.key(), -1)).append(indent > 0 ? ": " : ":");
        write(*at, indent, level + 1, into);
    }
    begin_line(level);
    into += is_object ? '}' : ']';
}

// `object` must be a valid JSON object, and `member` must need no escaping.
std::string text_of_member(std::string_view object, const std::string& member) {
    const std::string name = '"' + member + "\":";
    std::string text;  // This is the current member, including its name.
    int level = 0;
    bool is_quoted = false;
    for (std::size_t at = 0; at < object.size(); ++at) {
        const char c = object[at];
        if (is_quoted || c == '"') {
            text += c;
            if (c == '\\') text += object[++at];
            if (c == '"') is_quoted = !is_quoted;
        } else if (level == 1 && (c == ',' || c == '}')) {
            if (text.starts_with(name)) return text.substr(name.size());
            text.clear();
        } else if (c > ' ') {
            if (level > 0) text += c;
            if (c == '{' || c == '[') ++level;
            if (c == '}' || c == ']') --level;
        }
    }
    return {};
}

}  // namespace

json parse_json_preserving(std::string_view text, const std::string& member) {
    json document = parse_json(text);
    if (!document.is_object() || !document.contains(member) || !document[member].is_structured())
        return document;
    const std::string preserved = text_of_member(text, member);
    if (!preserved.empty()) document[member] = json::binary({preserved.begin(), preserved.end()});
    return document;
}

json parse_json(std::string_view text) {
    std::string readable(text);
    const auto numbers = take_numbers(text, readable);
    DocumentBuilder builder(numbers);
    return json::sax_parse(readable, &builder) ? builder.take() : json(json::value_t::discarded);
}

std::optional<std::string> find_json_error(std::string_view text) {
    std::string readable(text);
    const auto numbers = take_numbers(text, readable);
    DocumentBuilder builder(numbers);
    if (json::sax_parse(readable, &builder)) return std::nullopt;
    const std::size_t bytes_read = std::min(builder.error(), text.size());
    return json_position(text, std::max<std::size_t>(bytes_read, 1) - 1);
}

std::string json_position(std::string_view text, std::size_t at) {
    const std::string_view before = text.substr(0, at);
    const std::size_t line_begin = before.rfind('\n') + 1;
    return "line " + std::to_string(1 + std::ranges::count(before, '\n')) + ", column " +
           std::to_string(1 + count_characters(before.substr(line_begin)));
}

std::string write_json(const json& document, int indent) {
    if (!has_preserved_number(document)) return dump(document, indent);
    std::string text;
    write(document, static_cast<std::size_t>(std::max(indent, 0)), 0, text);
    return text;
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
