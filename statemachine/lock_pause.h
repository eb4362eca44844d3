#pragma once

#include <algorithm>
#include <string_view>

#include "statemachine/state.h"

// A recovered cluster does not know which locks the old one granted last. It grants none until
// their holders must have stopped, and for that the state remembers how long leases have been.
namespace gavel::statemachine {

// A lease is remembered for one to two such periods, so that monthly jobs count.
inline constexpr DurationMs lease_period_ms = DurationMs{31} * 24 * 3'600'000;
// The old cluster may have granted longer leases than the state knows.
inline constexpr DurationMs lock_pause_ms_min = 60'000;

// The locks of `gavel restart` have a long TTL, but protect only the members of the old cluster.
inline bool outlives_its_cluster(std::string_view lock) {
    return lock != "gavel/restart" && !lock.starts_with("gavel/restart/");
}

inline void record_lease(LongestLeases& leases, DurationMs lease, TimeMs age_clock) {
    if (age_clock - leases.period_began >= lease_period_ms)
        leases = {.previous = leases.current, .period_began = age_clock};
    leases.current = std::max(leases.current, lease);
}

// Returns the rest of the pause as of the latest command; 0 if locks are not paused.
inline DurationMs lock_pause_left(const Globals& globals) {
    return std::max<DurationMs>(globals.locks_paused_until - globals.elapsed, 0);
}

}  // namespace gavel::statemachine
