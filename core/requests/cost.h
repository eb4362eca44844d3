#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "statemachine/machine.h"

namespace gavel::core {

// Estimates what a command will cost each member in that state. The unit is the cost of one byte of
// a put. The estimate affects only when a command runs, never what it does.
std::uint64_t cost_of(const statemachine::Command& command, const statemachine::Machine& state,
                      const statemachine::Caller& caller = {});

inline constexpr std::uint64_t changed_row_cost = 256;  // This is added after execution.

// Returns whether the lock has so many holders and waiters that waits may arrive in bursts.
// `in_flight` counts the waits that the state does not show yet.
bool is_contended(const std::string& lock, const statemachine::Machine& state,
                  std::size_t in_flight = 0);
// Returns whether an acquire stores so much metadata that it is expensive even without contention.
bool is_bulky_acquire(const statemachine::Command& command);
// Estimates the cost of an acquire whose locks may be contended by the time it is executed.
std::uint64_t contended_cost_of(const statemachine::Command& command,
                                const statemachine::Machine& state);

}  // namespace gavel::core
