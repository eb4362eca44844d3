#pragma once

#include <map>
#include <span>
#include <vector>

#include "paxos/types.h"
#include "statemachine/types.h"

namespace gavel::core {

// Derives the cluster's time from the wall clocks of the voters. A clock is credible if a majority
// shows no later time and a majority shows no earlier time, or if that could be so given the voters
// that have not reported. Between two reports, each clock is assumed to advance like this member's
// monotonic clock. Owned by Core and used only on its thread.
class ClusterClock {
public:
    // The local clock is used as it is if it is this close to the agreed time, because the reports
    // of the others arrive with a delay.
    static constexpr statemachine::DurationMs tolerance_ms = 1'000;

    // A report expires after this time. Each voter reports once a second.
    static constexpr std::uint64_t report_lifetime_ms = 5'000;

    ClusterClock(paxos::MemberId self, paxos::Tick now, statemachine::TimeMs wall);

    // The report takes effect at the next tick, because the process may have been paused since the
    // last one.
    void record(paxos::MemberId from, statemachine::TimeMs clock) { reported_[from] = clock; }
    bool has_report_from(paxos::MemberId from) const {
        return reported_.contains(from) || offsets_.contains(from);
    }

    // `logged` is the time of the latest command. It decides where the clocks cannot.
    void tick(paxos::Tick now, statemachine::TimeMs wall, std::span<const paxos::MemberId> voters,
              statemachine::TimeMs logged);

    // Chooses the time again if the logged time has changed. A member that was offline starts with
    // an outdated one.
    void follow(statemachine::TimeMs logged);

    // Returns the time as of the last tick.
    statemachine::TimeMs time() const { return time_; }
    // Returns whether the clocks of a majority have ever been known. Until then, the time depends
    // on the local clock alone.
    bool is_agreed() const { return is_agreed_; }
    // Returns whether the credible clocks are far apart, so that only the log decides.
    bool is_in_doubt() const;

private:
    struct Offset {
        statemachine::DurationMs from_monotonic{};
        paxos::Tick at{};
    };

    void set_time(statemachine::TimeMs time);

    paxos::MemberId self_;
    paxos::Tick ticked_at_;
    statemachine::TimeMs time_;
    // This advances from the latest command, or from a later choice for which all voters had
    // reported.
    statemachine::TimeMs last_confirmed_;
    bool is_agreed_ = false;
    statemachine::TimeMs wall_{};
    statemachine::TimeMs logged_{};                 // This was the logged time at the last choice.
    std::vector<statemachine::TimeMs> credible_{};  // No majority contradicts these clocks.
    std::map<paxos::MemberId, statemachine::TimeMs> reported_{};
    std::map<paxos::MemberId, Offset> offsets_{};
};

}  // namespace gavel::core
