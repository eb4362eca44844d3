#pragma once

#include "statemachine/commands.h"
#include "statemachine/state.h"

// The state's two clocks (docs/concepts.md). Dates follow the leaders' stamps. Ages follow the time
// that leaders measured while they led.
namespace gavel::statemachine {

// Leaders' clocks differ a little, and dates keep their order across so small a step back.
inline constexpr DurationMs step_back_ms_min = 5'000;

// The date of what is done under that stamp. A stamp of 0 says that the leader knows no time.
TimeMs date_at(const Globals& globals, TimeMs stamp);

// What ages are compared with. It never goes back, and is no date.
TimeMs age_clock(const Globals& globals);

void pass_time(Globals& globals, const Entry& entry);

// Of the lock's delay, when the age clock shows `now`.
DurationMs delay_left(const Lock& lock, TimeMs now);

}  // namespace gavel::statemachine
