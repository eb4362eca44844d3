#pragma once

#include <cstdint>

namespace gavel::statemachine {

// One number for the rules, limits, formats and messages in force (docs/storage.md). The state
// holds it, so what a command does never depends on the program.
using FormatLevel = std::uint64_t;

// Every state begins there, and the release at 705a2b5 knows no other.
inline constexpr FormatLevel first_level = 1;
inline constexpr FormatLevel access_level = 3;
inline constexpr FormatLevel signature_level = 4;
inline constexpr FormatLevel courtesy_level = 5;
inline constexpr FormatLevel consul_level = 6;
inline constexpr FormatLevel files_level = 7;
inline constexpr FormatLevel sequence_level = 8;
inline constexpr FormatLevel typed_health_level = 8;
// This program executes all levels up to here.
inline constexpr FormatLevel newest_level = 8;

}  // namespace gavel::statemachine
