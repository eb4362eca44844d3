#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "cli/common/complaint.h"
#include "cli/files/input.h"

namespace gavel::cli {

// Returns the UTF-8 or UTF-16 byte-order mark at the start of `bytes`, or an empty string.
std::string_view byte_order_mark(std::string_view bytes);

// Reads JSON as an editor or a shell saved it, in UTF-8 with or without a byte-order mark or in
// UTF-16, and returns it as plain UTF-8. If it is unreadable or invalid, `complaint` says where and
// why. It accepts the same `file` as read_input().
std::optional<std::string> read_saved_json(const std::string& file, Complaint& complaint,
                                           std::size_t bytes_max = input_bytes_max);

// Works like read_saved_json(), for bytes that were already read from `file`.
std::optional<std::string> decode_saved_json(const std::string& bytes, const std::string& file,
                                             Complaint& complaint);

}  // namespace gavel::cli
