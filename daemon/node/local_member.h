#pragma once

#include <cstdint>
#include <optional>
#include <set>

#include "base/result.h"
#include "core/core.h"
#include "core/state/replay.h"
#include "core/status.h"
#include "daemon/node/disk.h"
#include "daemon/node/node_options.h"
#include "persistence/log/log_store.h"
#include "persistence/state/state_store.h"

namespace gavel::daemon {

// Executes the chosen entries of the log that follow the machine's slot. It stops before anything
// that the Core must handle: a corrupt entry, an undecodable command, or a slot in `skipped`.
core::Replayed replay_log(const persistence::LogStore& log, statemachine::Machine& machine,
                          const std::set<paxos::Slot>& skipped);

// What a member finds in its data directory when it starts.
struct RecoveredState {
    statemachine::Machine machine;  // It includes the replayed commands.
    paxos::Durable durable{};
    core::Replayed replayed{};
};
// Loads and verifies the state, replays the log, and converts the storage of earlier versions. The
// error is one line for an operator.
Result<RecoveredState, persistence::StorageError> recover_state(const NodeOptions& options,
                                                                persistence::LogStore& log,
                                                                persistence::StateStore& state);

// This member's identity and its state machine. The Core has the machine while the member runs, and
// this class keeps it before and between Cores. Owned by the node, whose other parts refer to it.
// Only identity() and the functions that derive from it may be used off the core thread.
class LocalMember {
public:
    LocalMember(const NodeOptions& options, const persistence::LogStore& log,
                RecoveredState recovered);

    const persistence::Identity& identity() const { return identity_; }
    std::uint16_t id() const { return identity_.member; }
    bool is_initial_member() const { return identity_.contacts.empty(); }
    std::uint64_t boot() const { return boot_; }

    // Returns null unless the member is running. An installation invalidates the pointer.
    core::Core* core() { return core_ ? &*core_ : nullptr; }
    const core::Core* core() const { return core_ ? &*core_ : nullptr; }
    const statemachine::Machine& machine() const { return core_ ? core_->machine() : *machine_; }
    const statemachine::Globals& globals() const { return machine().globals(); }

    // The member has joined, and its state is older than that. Clients must not see such a state.
    bool lacks_state() const { return id() >= globals().next_member; }
    // Without a state, a joining member takes the initial members for the current ones. But one
    // that was removed may have bootstrapped another cluster from the same list.
    bool was_removed_before_joining(std::uint16_t other) const;

    // These three are meaningful only before the first Core.
    const core::Replayed& replayed() const { return replayed_; }
    bool needs_bootstrap() const;
    // Writes the first state of an initial member, and blocks until it is durable.
    void begin_at(statemachine::Revision base, Disk& disk);

    void start_core(const Disk& disk);
    // Ends the Core. The snapshot takes the place of its state until resume_from() is called.
    void end_core(statemachine::Machine snapshot);
    void resume_from(Disk::Fresh fresh);
    // Returns the empty state of this member's cluster. It may be called from any thread.
    statemachine::Machine blank_machine() const;

    // Returns the slots whose commands in the log could not be decoded when the Core started.
    const std::set<paxos::Slot>& undecodable() const { return undecodable_; }
    // Returns the Core's status, or what is known without one.
    core::Status status() const;

private:
    const NodeOptions& options_;
    const persistence::Identity identity_;
    std::uint64_t boot_;
    std::optional<statemachine::Machine> machine_;
    paxos::Durable durable_;
    core::Replayed replayed_;
    std::set<paxos::Slot> undecodable_;
    std::optional<core::Core> core_;
    // These count the snapshots that earlier Cores received.
    std::uint64_t snapshot_bytes_ = 0;
    std::uint64_t snapshots_refused_ = 0;
};

}  // namespace gavel::daemon
