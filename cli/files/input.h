#pragma once

#include <string>

namespace gavel::cli {

inline constexpr std::size_t input_bytes_max = 16U << 20U;  // Far more than any cluster takes.

// All that a file holds, or, without a name or as "-", what comes on standard input.
std::string read_input(const std::string& file, std::size_t bytes_max = input_bytes_max);

// What a message calls that file.
std::string input_name(const std::string& file);

}  // namespace gavel::cli
