#pragma once

#include <map>
#include <optional>

#include "core/context.h"
#include "core/leader/lease_book.h"
#include "core/leader/proposals.h"
#include "core/membership/peer_health.h"

namespace gavel::core {

// Keeps the leader's LeaseBook in step with the executed commands, and proposes the expiries that
// are due: those of sessions, lock waits and lock-delays. Owned by Core, and used only on its
// thread while the term is established.
class LeaseTimers {
public:
    LeaseTimers(const Context& context, const PeerHealth& peers, Proposals& proposals)
        : context_(context), peers_(peers), proposals_(proposals) {}

    // Gives every session its full TTL.
    void start() { leases_.start(context_.machine, context_.now); }
    void stop() { leases_.clear(); }
    void tick();

    void before_apply(const statemachine::Command& command);
    void on_applied(const statemachine::Command& command, const statemachine::Applied& applied);

    // Returns the session's TTL, or none if the session has ended or is about to.
    std::optional<statemachine::DurationMs> renew(statemachine::SessionId id);
    std::optional<statemachine::DurationMs> expires_in(statemachine::SessionId id) const {
        return leases_.expires_in(id, context_.now);
    }

private:
    void update_delays(const statemachine::Applied& applied);
    statemachine::DurationMs delay_of_expired(const statemachine::Lock& lock,
                                              const statemachine::Applied& applied) const;
    void begin_leases(const statemachine::Command& command, const statemachine::Outcome& outcome);
    void end_leases(const statemachine::Command& command, const statemachine::Applied& applied);

    const Context& context_;
    const PeerHealth& peers_;
    Proposals& proposals_;
    LeaseBook leases_;
    // The lock-delays of the sessions that the current command expires. They may be gone after it.
    std::map<statemachine::SessionId, statemachine::DurationMs> lock_delays_;
    paxos::Tick ticked_at_{};
    paxos::Tick awake_since_{};  // A leader that stalled could not hear the others meanwhile.
};

}  // namespace gavel::core
