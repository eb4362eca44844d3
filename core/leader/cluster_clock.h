#pragma once

#include <map>
#include <optional>
#include <span>
#include <vector>

#include "paxos/types.h"
#include "statemachine/types.h"

namespace gavel::core {

// What time it is, by the wall clocks of the voters. A clock counts only if a majority shows no
// later time, and a majority no earlier one, or would if the silent voters were heard. Between two
// reports each clock is taken to run as this member's monotonic one does. Pure.
class ClusterClock {
public:
    // A clock that is so near to the agreed time is taken as it is: the others are heard late.
    static constexpr statemachine::DurationMs near_ms = 1'000;

    // After so long a voter counts as silent again. Each reports once a second.
    static constexpr std::uint64_t valid_ms = 5'000;

    ClusterClock(paxos::MemberId self, paxos::Tick now, statemachine::TimeMs wall);

    // It counts from the next tick on, for the last one may lie before a pause.
    void record(paxos::MemberId from, statemachine::TimeMs clock) { reported_[from] = clock; }
    bool has_heard(paxos::MemberId from) const {
        return reported_.contains(from) || offsets_.contains(from);
    }

    // `logged`, the date of the latest command, decides where the clocks cannot.
    void tick(paxos::Tick now, statemachine::TimeMs wall, std::span<const paxos::MemberId> voters,
              statemachine::TimeMs logged);

    // Chooses anew if the log has another date by now: that of a member that was away is old.
    void follow(statemachine::TimeMs logged);

    // As of the last tick.
    statemachine::TimeMs time() const { return time_; }
    // A majority's clocks were known at some tick. Until then the time rests on this member's.
    bool is_agreed() const { return is_agreed_; }
    // Clocks that are far apart could be right, and only the log decides.
    bool is_in_doubt() const;

private:
    struct Offset {
        statemachine::DurationMs from_monotonic{};
        paxos::Tick at{};
    };

    void take(statemachine::TimeMs time);

    paxos::MemberId self_;
    paxos::Tick at_;
    statemachine::TimeMs time_;
    // Runs on from the latest command, or from a later choice at which all voters were heard.
    statemachine::TimeMs last_sure_;
    bool is_agreed_ = false;
    statemachine::TimeMs wall_{};
    statemachine::TimeMs logged_{};                 // At the last choice.
    std::vector<statemachine::TimeMs> credible_{};  // The clocks that no majority contradicts.
    std::map<paxos::MemberId, statemachine::TimeMs> reported_{};
    std::map<paxos::MemberId, Offset> offsets_{};
};

}  // namespace gavel::core
