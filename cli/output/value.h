#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/common/json_view.h"

// These functions show the value of a key, which an item of a list, an event or a result carries.
namespace gavel::cli {

// How much is shown of a value: in a table it stands beside other columns.
constexpr std::size_t value_columns_in_table = 40;
constexpr std::size_t value_columns_in_line = 60;

// Returns the stored bytes, if the item has them in base64.
std::optional<std::string> exact_value(JsonView item);

// Returns the value for one cell of a table. Of a value in base64, it shows only the size.
std::string value_cell(JsonView item, std::size_t columns);

// Returns the size of the bytes that a text in base64 stands for.
std::size_t decoded_size(std::string_view base64);

// Returns a stored value as JSON text: JSON without whitespace, and other UTF-8 as a string. For
// anything else, the result is empty.
std::string readable_json(std::string bytes, std::string_view content_type);

// Appends an item as JSON, with the members in `more`. A `value` in base64 is copied to
// `value_base64`, and is replaced by its readable_json() if there is one.
void write_readable(std::string& out, JsonView item, const JsonLayout& layout = {},
                    std::vector<JsonMember> more = {});

}  // namespace gavel::cli
