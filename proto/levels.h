#pragma once

#include <string>
#include <string_view>

#include "proto/peer_message.h"
#include "statemachine/commands.h"
#include "statemachine/levels.h"

// Which level a program knows, and which one an entry or a message needs.
namespace gavel::proto {

using statemachine::FormatLevel;

// A Hello never gets another field, so the levels stand in its text: "0.2.0 (levels 1-2)".
std::string with_levels(std::string_view version, FormatLevel newest);
std::string_view without_levels(std::string_view version);
// A text without levels is of a program that knows only the first.
FormatLevel newest_level_in(std::string_view version);

// The first level whose programs can decode it.
FormatLevel level_of(const statemachine::Entry& entry);
FormatLevel level_of(const PeerMessage& message);

}  // namespace gavel::proto
