#pragma once

#include <cstdint>

#include "core/request_types.h"
#include "core/status.h"
#include "paxos/types.h"

namespace gavel::core {

// Tracks where a member is between its start and its exit, and decides what that means for client
// requests and for readiness. Owned by the driver of a Core, and used only on the core's thread.
class Lifecycle {
public:
    // The member has a Core exactly while it is `running`.
    //
    //   connecting -> agreeing -> running -> installing -> installed -> running -> ...
    //
    // Only an initial member that has never voted passes through `agreeing`.
    enum class Phase : std::uint8_t {
        connecting,  // An initial member does not vote before it has met all the others.
        agreeing,    // The initial members agree on the first revision.
        running,
        installing,  // A snapshot is being written to the disk.
        installed,   // The member stays here only if it is shutting down.
    };
    // A shutdown can begin in any phase. It can skip steps, but never goes back.
    enum class Shutdown : std::uint8_t {
        none,
        announced,  // The member is not ready, but still serves.
        leaving,    // It accepts no new commands, and starts no Core.
        stopping,   // It writes what remains, and ends its loop.
    };
    // What the member has to wait for before it can serve requests.
    enum class Wait : std::uint8_t { none, for_core, for_state, for_upgrade };
    struct Progress {
        bool can_write = true;
        // A leader has started in the state, and the state includes this member.
        bool has_state{};
        bool awaits_upgrade{};  // The state's format level serves no clients.
    };

    explicit Lifecycle(paxos::Tick now) : without_core_since_(now) {}

    Phase phase() const { return phase_; }
    void begin_agreement(paxos::Tick now);
    void start_core();
    void begin_install(paxos::Tick now);
    void end_install();

    Shutdown shutdown() const { return shutdown_; }
    bool is_leaving() const { return shutdown_ >= Shutdown::leaving; }
    bool is_stopping() const { return shutdown_ == Shutdown::stopping; }
    void announce_shutdown() { advance_to(Shutdown::announced); }
    void leave() { advance_to(Shutdown::leaving); }
    void stop() { advance_to(Shutdown::stopping); }

    // A removed member executes its last slot, and retires once the others no longer need it. If
    // it was away, it learns of its retirement from a peer without executing that slot. Both
    // functions return true only the first time. A member that is leaving anyway does not retire.
    bool execute_last_slot();
    bool retire();
    bool has_executed_last_slot() const { return has_executed_last_slot_; }
    bool is_retired() const { return is_retired_; }

    // A member that is leaving or cannot write does not wait: it rejects requests at once.
    Wait wait(const Progress& progress) const;
    // Returns whether a request is queued until the wait is over.
    bool queues_request(Wait wait, paxos::Tick now) const;
    // Returns the response to a request that the member can neither serve nor queue.
    Failure rejection(bool is_due_to_disk) const;

    // These clear `ready` and give the reason. The first reason for a running member stays.
    void add_startup_to(Status& status, Wait wait, bool is_initial_member) const;
    void add_shutdown_to(Status& status) const;

private:
    void advance_to(Shutdown step);

    Phase phase_ = Phase::connecting;
    Shutdown shutdown_ = Shutdown::none;
    bool has_executed_last_slot_ = false;
    bool is_retired_ = false;
    paxos::Tick without_core_since_;
};

}  // namespace gavel::core
