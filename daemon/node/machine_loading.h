#pragma once

#include <optional>

#include "persistence/state/state_store.h"
#include "statemachine/machine.h"

namespace gavel::daemon {

// Loads the stored state into an empty machine. The machine stays empty if the store is new.
std::optional<persistence::StorageError> load_machine(const persistence::StateStore& state,
                                                      statemachine::Machine& machine);

}  // namespace gavel::daemon
