#pragma once

#include "statemachine/commands.h"
#include "statemachine/state.h"

// The rules of level 1 that level 2 replaced. They stay while data of that level opens, and
// tests/conformance/levels/ holds them to what the release did.
namespace gavel::statemachine::level_1 {

constexpr bool governs(FormatLevel level) { return level == 1; }

// One clock dates and ages everything: the largest stamp so far.
constexpr TimeMs time_after(TimeMs logged, TimeMs stamp) { return logged < stamp ? stamp : logged; }

// A lock-delay has no known end, so it always counts whole.
inline DurationMs delay_left(const Lock& lock) { return lock.delay; }

// Any member without a directory can be claimed, a founder included.
inline bool may_be_claimed(const Member& member) { return member.incarnation == 0; }

// Members are looked at by their ids, so a registered directory can claim an earlier member, too.
constexpr bool finds_a_directory_only_in_its_turn(FormatLevel level) { return governs(level); }

// A rollback needs the past of an ephemeral key, though it leaves the key alone.
constexpr bool needs_the_past_of_ephemeral_keys(FormatLevel level) { return governs(level); }

}  // namespace gavel::statemachine::level_1
