#pragma once

#include <optional>
#include <string>

#include "cli/common/complaint.h"

namespace gavel::cli {

inline constexpr std::size_t input_bytes_max = 16U << 20U;  // Far more than any cluster takes.

// All that a file holds, or, without a name or as "-", what comes on standard input. None, and the
// complaint, when it cannot be read, which is not the same as empty.
std::optional<std::string> read_input(const std::string& file, Complaint& complaint,
                                      std::size_t bytes_max = input_bytes_max);

}  // namespace gavel::cli
