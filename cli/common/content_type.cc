#include "cli/common/content_type.h"

#include <absl/strings/match.h>

#include <algorithm>
#include <cstddef>

#include "base/str_append.h"
#include "base/utf8.h"
#include "cli/common/json.h"
#include "cli/common/json_view.h"
#include "cli/common/text.h"

namespace gavel::cli {

namespace {

// A member takes no JSON that is nested more deeply.
bool is_ordinary_json(const std::string& text) {
    constexpr std::size_t levels_max = 512;
    const JsonDocument document(text);
    return document.root().exists() && document.depth() <= levels_max &&
           !document.has_huge_number();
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
    if (maybe_json && is_ordinary_json(value)) return "application/json";
    return valid_utf8(value) ? "text/plain; charset=utf-8" : bytes;
}

bool is_json_type(std::string_view content_type) {
    std::string_view type = content_type.substr(0, content_type.find(';'));
    while (type.ends_with(' ')) type.remove_suffix(1);
    return absl::EqualsIgnoreCase(for_abseil(type), "application/json") ||
           absl::EndsWithIgnoreCase(for_abseil(type), "+json");
}

bool is_utf8_type(std::string_view content_type) {
    std::string type = lower(std::string(content_type));
    std::erase_if(type, [](char c) { return c == ' ' || c == '\t' || c == '"'; });
    return is_json_type(type) || type == "text/plain" || type == "text/plain;charset=utf-8";
}

std::string json_complaint(const std::string& text) {
    // The parser skips a byte-order mark, which a member rejects.
    const auto place =
        text.starts_with(utf8_byte_order_mark) ? json_position(text, 0) : find_json_error(text);
    return place ? "the value is not valid JSON at " + *place : "";
}

}  // namespace gavel::cli
