#pragma once

#include <cstddef>

#include "statemachine/levels.h"
#include "statemachine/limits.h"

namespace gavel::statemachine {

// Returns how many sessions may share one lock. Level 8 triples the limit. It cannot be much
// higher: the events of a forced release, with the longest texts, must still fit into
// Limits::history_bytes.
constexpr std::size_t holders_max(const Limits& limits, FormatLevel level) {
    return level >= sequence_level ? 3 * limits.holders_per_lock : limits.holders_per_lock;
}

}  // namespace gavel::statemachine
