#pragma once

#include "statemachine/commands.h"
#include "statemachine/state.h"

// The state has two clocks (docs/concepts.md). Dates follow the leaders' timestamps. The age clock
// advances by the time that leaders measured while they led.
namespace gavel::statemachine {

// Leaders' clocks differ slightly, so the date ignores a step back that is smaller than this.
inline constexpr DurationMs step_back_ms_min = 5'000;

// Returns the date of a command with this stamp. A stamp of 0 means that the leader does not know
// the time.
TimeMs date_at(const Globals& globals, TimeMs stamp);

// Returns the time by which ages are measured. It never goes back, and it is not a date.
TimeMs age_clock(const Globals& globals);

void advance_clocks(Globals& globals, const Entry& entry);

// Returns the rest of the lock-delay when the age clock shows `now`.
DurationMs delay_left(const Lock& lock, TimeMs now);

}  // namespace gavel::statemachine
