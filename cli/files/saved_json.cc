#include "cli/files/saved_json.h"

#include <algorithm>
#include <string_view>

#include "base/utf8.h"
#include "cli/common/json.h"
#include "cli/files/input.h"
#include "tls/text_encoding.h"

namespace gavel::cli {
namespace {

std::string json_position(std::string_view text, std::size_t at) {
    const std::string_view before = text.substr(0, at);
    const std::size_t line_begin = before.rfind('\n') + 1;
    return "line " + std::to_string(1 + std::ranges::count(before, '\n')) + ", column " +
           std::to_string(1 + count_characters(before.substr(line_begin)));
}

// Returns an empty string if the text is valid.
std::string json_text_error(std::string_view text) {
    for (std::size_t at = 0, length = 0; at < text.size(); at += length) {
        length = utf8_length(text.substr(at));
        if (length == 0)
            return "is not valid UTF-8 at " + json_position(text, at) + "; save it as UTF-8";
    }
    // An empty file has no position to report, so the caller or the member says what is missing.
    if (text.find_first_not_of(" \t\r\n") == std::string_view::npos) return "";
    const auto read = find_json_error(text);
    return read ? "is not valid JSON at " + json_position(text, std::max<std::size_t>(*read, 1) - 1)
                : "";
}

}  // namespace

std::string_view byte_order_mark(std::string_view bytes) {
    for (const std::string_view mark : {"\xEF\xBB\xBF", "\xFF\xFE", "\xFE\xFF"}) {
        if (bytes.starts_with(mark)) return mark;
    }
    return {};
}

std::optional<std::string> read_saved_json(const std::string& file, Complaint& complaint,
                                           std::size_t bytes_max) {
    const auto bytes = read_input(file, complaint, bytes_max);
    if (!bytes) return std::nullopt;
    return decode_saved_json(*bytes, file, complaint);
}

std::optional<std::string> decode_saved_json(const std::string& bytes, const std::string& file,
                                             Complaint& complaint) {
    auto text = tls::as_utf8(bytes);
    const std::string error =
        text ? json_text_error(*text) : "is neither UTF-8 nor UTF-16; save it as UTF-8";
    if (error.empty()) return text;
    complaint.text = (file.empty() || file == "-" ? "standard input" : file) + ' ' + error;
    return std::nullopt;
}

}  // namespace gavel::cli
