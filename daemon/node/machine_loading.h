#pragma once

#include <optional>

#include "persistence/state/state_store.h"
#include "statemachine/machine.h"

namespace gavel::daemon {

// Fills a blank machine with the stored state. It stays blank where the store is fresh.
std::optional<persistence::StorageError> load_machine(const persistence::StateStore& state,
                                                      statemachine::Machine& machine);

}  // namespace gavel::daemon
