#pragma once

#include <string>
#include <string_view>

#include "statemachine/commands.h"
#include "statemachine/levels.h"

// These functions determine which format level a program supports, and which one an entry requires.
namespace gavel::proto {

using statemachine::FormatLevel;

// A Hello cannot get new fields, so its version text carries the levels: "0.3.0 (levels 1-8)".
std::string with_levels(std::string_view version, FormatLevel newest);
std::string_view without_levels(std::string_view version);
// A version without levels belongs to a program that supports only level 1.
FormatLevel newest_level_in(std::string_view version);

// Returns the lowest level whose programs can decode the entry. Below `oldest_served_level`, the
// result says only that every peer can.
FormatLevel level_of(const statemachine::Entry& entry);

}  // namespace gavel::proto
