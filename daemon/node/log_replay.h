#pragma once

#include <set>

#include "core/state/replay.h"
#include "persistence/log/log_store.h"

namespace gavel::daemon {

// Executes what the log records as chosen behind the machine's slot. It stops before whatever needs
// a core's judgement: a damaged entry, a command that it cannot decode, or one of `named`.
core::Replayed replay_log(const persistence::LogStore& log, statemachine::Machine& machine,
                          const std::set<paxos::Slot>& named);

}  // namespace gavel::daemon
