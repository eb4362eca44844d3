#pragma once

#include <optional>
#include <string>

#include "cli/complaint.h"

namespace gavel::cli {

// JSON as an editor or a shell saved it, made plain UTF-8: with a byte-order mark or without, or in
// UTF-16. None, and where and why, when it cannot be read or is no JSON. `file` as of read_input().
std::optional<std::string> read_saved_json(const std::string& file, Complaint& complaint);

}  // namespace gavel::cli
