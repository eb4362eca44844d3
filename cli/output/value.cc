#include "cli/output/value.h"

#include <algorithm>
#include <utility>

#include "base/base64.h"
#include "base/utf8.h"
#include "cli/common/content_type.h"
#include "cli/common/text.h"

namespace gavel::cli {
namespace {

// Base64 needs no escapes, so a large value is rarely copied.
std::optional<std::string> decode_base64_string(JsonView value) {
    const std::string_view raw = value.raw();
    if (!value.is_string() || raw.contains('\\')) return decode_base64(value.text());
    return decode_base64(raw.substr(1, raw.size() - 2));
}

}  // namespace

std::optional<std::string> exact_value(JsonView item) {
    return item["encoding"].is("base64") ? decode_base64_string(item["value"]) : std::nullopt;
}

std::size_t decoded_size(std::string_view base64) {
    const std::size_t digits = base64.find_last_not_of('=') + 1;
    return digits * 3 / 4;
}

std::string value_cell(JsonView item, std::size_t columns) {
    const JsonView value = item["value"];
    if (item["encoding"].is("base64"))
        return '(' + std::to_string(decoded_size(value.text())) + " bytes)";
    return printable_start(value.is_null() ? "null" : value.text(bytes_for_columns(columns)),
                           columns);
}

std::string readable_json(std::string bytes, std::string_view content_type) {
    std::string json;
    const auto append_as_string = [&json](std::string_view text) {
        if (!valid_utf8(text)) return;
        json.reserve(text.size() + 2);
        append_json_string(json, text);
    };
    if (!is_json_type(content_type) || bytes.starts_with(utf8_byte_order_mark)) {
        append_as_string(bytes);
        return json;
    }
    const JsonDocument document(std::move(bytes));
    if (document.root().is_structured()) return document.root().compact();
    if (document.root().exists())
        document.root().write(json);
    else
        append_as_string(document.text());
    return json;
}

void write_readable(std::string& out, JsonView item, const JsonLayout& layout,
                    std::vector<JsonMember> more) {
    std::string readable;
    if (item["encoding"].is("base64")) {
        const JsonView encoded = item["value"];
        if (auto bytes = decode_base64_string(encoded))
            readable = readable_json(*std::move(bytes), item["content_type"].text());
        more.reserve(more.size() + 3);
        more.push_back({"value_base64", encoded.raw()});
        if (!readable.empty()) more.insert(more.end(), {{"value", readable}, {"encoding", {}}});
    }
    item.write(out, layout, more);
}

}  // namespace gavel::cli
