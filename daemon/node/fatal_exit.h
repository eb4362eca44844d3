#pragma once

#include <set>
#include <string>

#include "paxos/types.h"
#include "persistence/log/log_store.h"
#include "proto/peer_message.h"

// The exits of a member that must not go on. Each logs one line and ends the process without a
// graceful shutdown. They are called on the core thread.
namespace gavel::daemon {

// Marks the directory, so that a state that differs from the others' is never served again.
[[noreturn]] void exit_diverged(persistence::LogStore& store, paxos::Slot slot);

// Marks the directory, because it is older than what this member has reported to others.
[[noreturn]] void exit_stale_directory(persistence::LogStore& store,
                                       const proto::Farewell& farewell);

// Leaves the directory as it is, because the others exit at the same slots. `slots` are chosen, and
// `in_log` are all that this member has accepted and cannot decode.
[[noreturn]] void exit_undecodable(std::set<paxos::Slot> slots, const std::set<paxos::Slot>& in_log,
                                   const std::set<paxos::Slot>& skipped);

[[noreturn]] void exit_install_failed(const std::string& reason);

}  // namespace gavel::daemon
