#pragma once

#include <cstdint>
#include <string_view>

#include "base/hash.h"
#include "statemachine/state.h"

namespace gavel::core {

// In which history revisions count: another cluster's has another number, and so has that of one
// that was made before from the same list of members. 0: there is none yet.
using HistoryId = std::uint32_t;

// Returns 0 for a state in which no leader has started.
inline HistoryId history_id_of(std::string_view cluster_id, const statemachine::Globals& globals) {
    if (globals.founded_at == 0) return 0;
    const auto hash = hash64(cluster_id, static_cast<std::uint64_t>(globals.founded_at));
    return static_cast<HistoryId>(hash >> 32U) | 1U;
}

// Clients know a cluster by the ID of its first history, so they follow it through a restore.
inline HistoryId fingerprint_of(std::string_view cluster_id, const statemachine::Globals& globals) {
    return globals.inherited_fingerprint != 0 ? globals.inherited_fingerprint
                                              : history_id_of(cluster_id, globals);
}

}  // namespace gavel::core
