#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <variant>
#include <vector>

#include "paxos/types.h"
#include "statemachine/commands.h"
#include "statemachine/machine.h"

// The requests that a member accepts from its clients, and their results.
namespace gavel::core {

// Says why a request got no outcome from the state machine.
struct Failure {
    enum class Kind : std::uint8_t {
        no_leader,        // Nothing was done.
        not_ready,        // The cluster's format level serves no clients yet. Nothing was done.
        unreadable,       // The members could not decode the command. It will never be executed.
        needs_level,      // The cluster's format level lacks the command. Nothing was done.
        overloaded,       // A queue is full. Nothing was done.
        shutting_down,    // Nothing was done.
        timed_out,        // A read could not be confirmed in time.
        outcome_unknown,  // A write may have been executed, or may still be.
    };
    Kind kind{};
};

// The result of a command that was executed.
struct Executed {
    statemachine::Revision revision{};
    bool repeated{};  // The idempotency key was seen before, and this is the first outcome.
    statemachine::Outcome outcome{};
    std::uint64_t applied{};  // The outcome is true as of this slot. A repeat has the first one's.
    std::vector<statemachine::Ptr<statemachine::KeyValue>> got{};  // See statemachine::Applied.
    // This is a repeat, and what the first execution granted has ended. The outcome says so in
    // place of the first one (statemachine/client_response.h).
    bool over{};
    statemachine::Ptr<statemachine::Rights> certified{};  // See statemachine::Applied.
};
using SubmitResult = std::variant<Executed, Failure>;

// Returns the lowest format level that has the command.
statemachine::FormatLevel level_needed_by(const statemachine::Command& command);

struct Submission {
    statemachine::Command command{};
    std::optional<statemachine::IdempotencyKey> idempotency{};
    std::chrono::milliseconds timeout{};  // An acquire that waits gets this on top of its wait.
    // Identifies the client of a lock wait. Once it expires the client has gone, and the wait no
    // longer counts against the limits. Without it the wait always continues.
    std::optional<std::weak_ptr<void>> asker{};
    statemachine::Caller caller{};
    // If set, an acquire that opens its session completes with LockQueued after it has waited this
    // long, and keeps its place. Its wait is optional: under load, the core may drop it.
    std::chrono::milliseconds queue_for{};
};

struct ReadOptions {
    bool stale{};                           // The local state is read without a confirmation.
    statemachine::Revision min_revision{};  // The read waits until this slot is applied here.
    std::chrono::milliseconds timeout{};
    bool large{};    // The query is slow, so all others are served first.
    bool watches{};  // The client awaits later changes, which a stalled member cannot deliver.
};

struct KeptAlive {
    bool found{};
    std::chrono::milliseconds expires_in{};
    // The start of the leader that renewed the session, which gave every session its full TTL.
    statemachine::Revision leader_start{};
};
using KeepAliveResult = std::variant<KeptAlive, Failure, statemachine::Denied>;

// The leader after a leadership transfer, and its ballot.
struct Led {
    std::uint16_t leader_id{};
    std::uint64_t ballot{};
};
using HandOverResult = std::variant<Led, Failure>;
struct HandOverWish {
    statemachine::MemberNumber to{};  // 0 selects the most up-to-date of the other voters.
    // If `to` is 0, this member must stop leading. 0 means the current leader.
    statemachine::MemberNumber instead_of{};
    bool force{};  // The successor may be far behind.
    bool operator==(const HandOverWish&) const = default;
};

// The time that each session has left unless it is kept alive.
using Leases = std::map<statemachine::SessionId, std::chrono::milliseconds>;

inline paxos::Tick deadline_after(paxos::Tick now, std::chrono::milliseconds timeout) {
    return now + static_cast<std::uint64_t>(std::max<std::int64_t>(timeout.count(), 0));
}

// The rules by which open requests of all kinds fail at one moment.
struct Expiry {
    // A restarting member is back within this time, and most clients are still waiting.
    static constexpr std::uint64_t without_majority_ms = 2'000;

    paxos::Tick now{};
    bool has_left{};
    bool hears_leader{};
    bool lacks_majority{};
    bool is_cut_off{};

    bool is_past(paxos::Tick deadline) const { return has_left || deadline <= now; }
    bool is_hopeless(paxos::Tick received_at) const {
        return lacks_majority && now - received_at >= without_majority_ms;
    }
    // Returns the failure of a request that never reached a leader.
    Failure unsent() const {
        return {has_left ? Failure::Kind::shutting_down : Failure::Kind::no_leader};
    }
    // Returns the failure of a request that got no confirmation in time.
    Failure unconfirmed() const {
        return hears_leader && !has_left ? Failure{Failure::Kind::timed_out} : unsent();
    }
};

}  // namespace gavel::core
