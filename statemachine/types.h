#pragma once

#include <compare>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/slot.h"
#include "statemachine/levels.h"

namespace gavel::statemachine {

// Numbers the commands in the order of their execution. A change has the revision of its command,
// so those of changes increase, but are not consecutive. 0 is "never".
using Revision = std::uint64_t;

// The revision of the command that granted a lock: over successive grants of one lock, and over
// its deletion, it only grows.
using Token = std::uint64_t;

// The revision of the command that opened the session, so an id is never used twice.
using SessionId = std::uint64_t;

// Milliseconds since 1970-01-01 UTC, as stamped by leaders; or what the age clock shows
// (statemachine/clocks.h).
using TimeMs = std::int64_t;
using DurationMs = std::int64_t;

// What a leader's monotonic clock showed when it proposed. Only readings of one ballot can be
// compared.
struct Reading {
    std::uint64_t ballot{};
    DurationMs at{};  // 0: it is not known.

    bool operator==(const Reading&) const = default;
};

using MemberNumber = std::uint16_t;

// Rows and views hand out immutable values; a change replaces the value.
template <class T>
using Ptr = std::shared_ptr<const T>;

// Names one command of one run of one member, so that a repeat can be told from a new one.
struct RequestId {
    MemberNumber member{};
    std::uint64_t boot{};
    std::uint64_t number{};

    auto operator<=>(const RequestId&) const = default;
};

// How a session has a lock: alone, or together with others that share it.
enum class LockMode : std::uint8_t { exclusive, shared };

// Makes a grant the start of a run, of which a label gets only so many; from level 9 on.
struct RunTerms {
    // In a command, this may be empty if `every` is set. The label is then that of the period.
    std::string label{};
    DurationMs every{};        // The job is expected once in this time; 0 if that is not known.
    DurationMs offset{};       // Periods begin so long after the multiples of `every` since 1970.
    std::uint64_t attempts{};  // This is at least 1.
    bool operator==(const RunTerms&) const = default;
};

// A run is interrupted if its lock was released or lost without an exit code.
enum class RunState : std::uint8_t { running, succeeded, failed, interrupted };

// What a client attaches to its hold of a lock, for others to see. The state machine hands it on
// whole, from the acquire to the waiter to the holder, so a new field here needs no change there.
struct LockDetails {
    std::string metadata{};         // JSON text, opaque here.
    std::optional<RunTerms> run{};  // Only an exclusive hold of a single lock can be a run.

    bool operator==(const LockDetails&) const = default;
};

// What Consul's API keeps with a key; from level 6 on. A write by Gavel's own API leaves it alone.
struct KeyMarks {
    std::uint64_t flags{};
    std::uint64_t lock_index{};  // Counts the holders.
    SessionId holder{};          // 0: none. A key that is held is not ephemeral.
    bool operator==(const KeyMarks&) const = default;
};

// What a session of Consul's API has beside its times; from level 6 on.
struct ConsulTerms {
    std::string node{};
    MemberNumber member{};  // Of the check serfHealth; 0: the session has no check.
    bool deletes_keys{};    // At its end. Else they are released.
    // As the client gave them, only to be told again.
    std::string ttl{};
    std::int64_t lock_delay_ns{};
    bool operator==(const ConsulTerms&) const = default;
};

enum class Role : std::uint8_t { voter, learner };

struct Member {
    MemberNumber id{};
    std::string name{};
    std::string peer_address{};
    Role role{Role::voter};
    std::uint64_t incarnation{};  // Of its data directory; 0: nobody has said yet.
    bool wants_vote{};            // A learner that is to vote once it has caught up.

    bool operator==(const Member&) const = default;
};

// What may be stored; none: as much as Limits allow.
struct QuotaBounds {
    std::optional<std::uint64_t> bytes{};  // Of keys and values together.
    std::optional<std::uint64_t> keys{};
    std::optional<std::uint64_t> sessions{};  // Only of everything.

    bool any() const { return bytes || keys || sessions; }
    bool operator==(const QuotaBounds&) const = default;
};

// A membership and the first slot it governs (what slot i leaves governs slot i+alpha).
struct Epoch {
    std::uint64_t number{};
    std::uint64_t first_slot{};
    std::vector<Member> members{};  // Ordered by id.

    bool operator==(const Epoch&) const = default;
};

}  // namespace gavel::statemachine
