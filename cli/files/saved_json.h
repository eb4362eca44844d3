#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "cli/arguments/complaint.h"
#include "cli/files/input.h"

namespace gavel::cli {

// Of UTF-8 or UTF-16; empty: the bytes begin with none.
std::string_view byte_order_mark(std::string_view bytes);

// JSON as an editor or a shell saved it, made plain UTF-8: with a byte-order mark or without, or in
// UTF-16. None, and where and why, when it cannot be read or is no JSON. `file` as of read_input().
std::optional<std::string> read_saved_json(const std::string& file, Complaint& complaint,
                                           std::size_t bytes_max = input_bytes_max);

// Like read_saved_json(), for bytes that were already read from `file`.
std::optional<std::string> decode_saved_json(const std::string& bytes, const std::string& file,
                                             Complaint& complaint);

}  // namespace gavel::cli
