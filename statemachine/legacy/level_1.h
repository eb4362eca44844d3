#pragma once

#include "statemachine/commands.h"
#include "statemachine/state.h"

// These are the rules of level 1 that level 2 replaced. They are needed as long as data of level 1
// can be opened. The recordings in tests/conformance/levels/ check them against the release.
namespace gavel::statemachine::level_1 {

constexpr bool applies(FormatLevel level) { return level == 1; }

// One clock provides both dates and ages. It shows the largest stamp so far.
constexpr TimeMs time_after(TimeMs logged, TimeMs stamp) { return logged < stamp ? stamp : logged; }

// A lock-delay has no recorded end, so its full duration always remains.
inline DurationMs delay_left(const Lock& lock) { return lock.delay; }

// A joining member can claim any entry without a data directory, even that of an initial member.
inline bool may_be_claimed(const Member& member) { return member.incarnation == 0; }

// Members are matched in order of their IDs, so a data directory that is already registered can
// also claim an earlier member.
constexpr bool matches_members_in_id_order(FormatLevel level) { return applies(level); }

// A rollback needs the history of an ephemeral key, although it does not change that key.
constexpr bool needs_ephemeral_key_history(FormatLevel level) { return applies(level); }

}  // namespace gavel::statemachine::level_1
