#pragma once

#include <set>

#include "core/state/replay.h"
#include "persistence/log/log_store.h"

namespace gavel::daemon {

// Executes the chosen entries of the log that follow the machine's slot. It stops before anything
// that the Core must handle: a corrupt entry, an undecodable command, or a slot in `skipped`.
core::Replayed replay_log(const persistence::LogStore& log, statemachine::Machine& machine,
                          const std::set<paxos::Slot>& skipped);

}  // namespace gavel::daemon
