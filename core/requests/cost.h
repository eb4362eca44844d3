#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "statemachine/machine.h"

namespace gavel::core {

// What a command will cost each member if it meets that state, about: as much as a put of so many
// bytes. It decides only when a command runs, never what it does.
std::uint64_t cost_of(const statemachine::Command& command, const statemachine::Machine& state,
                      const statemachine::Caller& caller = {});

inline constexpr std::uint64_t changed_row_cost = 256;  // Added once a command is executed.

// So many hold or want that lock that their waits may come together. `coming` are on their way.
bool is_contended(const std::string& lock, const statemachine::Machine& state,
                  std::size_t coming = 0);
// It stores so much metadata that it is heavy, though nobody else wants its locks.
bool is_bulky_acquire(const statemachine::Command& command);
// Of an acquire whose locks may be crowded by the time that it is executed.
std::uint64_t contended_cost_of(const statemachine::Command& command,
                                const statemachine::Machine& state);

}  // namespace gavel::core
