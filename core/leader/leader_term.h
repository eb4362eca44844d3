#pragma once

#include <optional>

#include "paxos/types.h"
#include "statemachine/commands.h"

namespace gavel::core {

// Tracks one period in which this member leads. A leader first proposes a LeaderStart
// (docs/paxos.md). The term is established while that is the latest LeaderStart executed, and only
// then does the leader run timers and renew sessions. Owned by Core and used only on its thread.
class LeaderTerm {
public:
    // The LeaderStart is named by the ballot. A number of the request window could push commands
    // out of that window while their clients still wait.
    void begin(paxos::Ballot ballot, paxos::Tick now) {
        start_ = statemachine::RequestId{.number = ballot.number()};
        began_at_ = now;
    }
    void on_start_proposed() { needs_new_start_ = false; }
    void establish(paxos::Tick now) {
        is_established_ = true;
        established_at_ = now;
    }
    // Another leader's start was executed after this one's. That leader may have renewed sessions
    // in the meantime, so this one must start again.
    void supersede() {
        is_established_ = false;
        needs_new_start_ = true;
    }
    void end() {
        start_.reset();
        is_established_ = needs_new_start_ = false;
    }

    // Returns the request ID of the LeaderStart, or none outside a term.
    const std::optional<statemachine::RequestId>& start() const { return start_; }
    bool is_established() const { return is_established_; }
    bool needs_new_start() const { return needs_new_start_; }
    paxos::Tick began_at() const { return began_at_; }
    paxos::Tick established_at() const { return established_at_; }

    // Returns the leader's monotonic clock, by which the state ages. Call it only during a term.
    statemachine::Reading reading(paxos::Tick now) const {
        return {.ballot = start_->number,
                .at = 1 + static_cast<statemachine::DurationMs>(now - began_at_)};
    }

private:
    std::optional<statemachine::RequestId> start_;
    bool is_established_ = false;
    bool needs_new_start_ = false;
    paxos::Tick began_at_{};
    paxos::Tick established_at_{};
};

}  // namespace gavel::core
