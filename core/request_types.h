#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <variant>
#include <vector>

#include "statemachine/commands.h"
#include "statemachine/machine.h"

// The requests that a member accepts from its clients, and their results.
namespace gavel::core {

// Says why a request got no outcome from the state machine.
struct Failure {
    enum class Kind : std::uint8_t {
        no_leader,        // Nothing was done.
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

struct Submission {
    statemachine::Command command{};
    std::optional<statemachine::IdempotencyKey> idempotency{};
    std::chrono::milliseconds timeout{};  // An acquire that waits gets this on top of its wait.
    // Identifies the client of a lock wait. Once it expires the client has gone, and the wait no
    // longer counts against the limits. Without it the wait always continues.
    std::optional<std::weak_ptr<void>> asker{};
    statemachine::Caller caller{};
};

struct ReadOptions {
    bool stale{};                           // The local state is read without a confirmation.
    statemachine::Revision min_revision{};  // The read waits until this slot is applied here.
    std::chrono::milliseconds timeout{};
    bool large{};    // The query is slow, so all others are served first.
    bool watches{};  // The client awaits later changes, which a stalled member cannot deliver.
    // The only key that the query reads, if that is known. It must live as long as the query.
    std::string_view key{};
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

}  // namespace gavel::core
