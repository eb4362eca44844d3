#include "cli/common/content_type.h"

#include <algorithm>
#include <cstddef>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/utf8.h"
#include "cli/common/json.h"
#include "cli/common/text.h"

namespace gavel::cli {

namespace {

// A member takes no JSON that is nested more deeply.
bool is_shallow_json(const std::string& text) {
    constexpr int levels_max = 512;
    if (!nlohmann::json::accept(text)) return false;
    int levels = 0;
    bool in_text = false;
    for (std::size_t at = 0; at < text.size() && levels <= levels_max; ++at) {
        const char c = text[at];
        if (c == '\\') ++at;
        if (c == '"') in_text = !in_text;
        if (!in_text && (c == '[' || c == '{')) ++levels;
        if (!in_text && (c == ']' || c == '}')) --levels;
    }
    return levels <= levels_max;
}

}  // namespace

std::string default_content_type(const std::string& value) {
    constexpr const char* bytes = "application/octet-stream";
    if (value.find('\0') != std::string::npos) return bytes;
    const auto first = value.find_first_not_of(" \t\r\n");
    const bool maybe_json =
        first != std::string::npos && (value[first] == '{' || value[first] == '[');
    // One with a number such as 1e400 is not called JSON unasked: many programs could not read a
    // list that it stands in.
    if (maybe_json && is_shallow_json(value)) return "application/json";
    return valid_utf8(value) ? "text/plain; charset=utf-8" : bytes;
}

bool is_json_type(std::string_view content_type) {
    std::string type(content_type.substr(0, content_type.find(';')));
    while (type.ends_with(' ')) type.pop_back();
    type = lower(std::move(type));
    return type == "application/json" || type.ends_with("+json");
}

bool is_utf8_type(std::string_view content_type) {
    std::string type = lower(std::string(content_type));
    std::erase_if(type, [](char c) { return c == ' ' || c == '\t' || c == '"'; });
    return is_json_type(type) || type == "text/plain" || type == "text/plain;charset=utf-8";
}

std::string json_complaint(const std::string& text) {
    // The JSON library skips a byte-order mark, which a member rejects.
    const auto place =
        text.starts_with(utf8_byte_order_mark) ? json_position(text, 0) : find_json_error(text);
    return place ? "the value is not valid JSON at " + *place : "";
}

}  // namespace gavel::cli
