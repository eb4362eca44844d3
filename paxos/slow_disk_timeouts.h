#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "paxos/types.h"

namespace gavel::paxos {

// How much longer a member waits for promises and votes because disks are slow. Without that time
// the members would outbid one another for ever.
class DiskSpeed {
public:
    explicit DiskSpeed(std::uint64_t timeout_ms) : timeout_ms_(timeout_ms) {}

    // One long commit is a stall that has ended, and says nothing of the next one.
    void on_commit(std::uint64_t took_ms) {
        commit_ms_ = std::min({std::exchange(last_ms_, took_ms), took_ms, commit_ms_max});
    }
    // For an election. The others' disks are probably like this member's.
    std::uint64_t grace_ms() const { return grace_for(commit_ms_); }

    // One proposal at a time is timed, until the first vote of another member.
    void on_proposed(Slot slot, Tick now) {
        if (!timed_) timed_ = {slot, now};
    }
    bool is_timed_by(Slot voted) const { return timed_ && timed_->first <= voted; }
    void on_timed_vote(Tick now) {
        vote_ms_ = waited_ms(now);
        timed_.reset();
    }
    // A leader on the only slow disk gets none, for another member would do better.
    std::uint64_t grace_of_leader_ms(Tick now) const {
        return grace_for(std::min(commit_ms_, std::max(vote_ms_, waited_ms(now))));
    }

    void on_new_ballot() {
        timed_.reset();
        may_double_ = true;
    }
    // It came for a ballot that was given up. After a stall many come at once, and count as one.
    void on_late_promise() {
        if (std::exchange(may_double_, false)) factor_ = std::min(2 * factor_, factor_max);
    }
    void on_leader() { factor_ = 1; }
    // For a candidate, whose own disk may be the only quick one.
    std::uint64_t stretched(std::uint64_t patience_ms) const {
        return std::max(factor_ * patience_ms, patience_ms + grace_ms());
    }

private:
    // The candidate's and then a voter's, each behind one that is under way.
    static constexpr std::uint64_t commits_in_an_election = 4;
    static constexpr std::uint64_t commit_ms_max = 10'000;
    static constexpr std::uint64_t factor_max = 16;

    std::uint64_t grace_for(std::uint64_t commit_ms) const {
        return std::max(commits_in_an_election * commit_ms, timeout_ms_) - timeout_ms_;
    }
    std::uint64_t waited_ms(Tick now) const { return timed_ ? now - timed_->second : 0; }

    std::uint64_t timeout_ms_;
    std::uint64_t last_ms_ = 0;
    std::uint64_t commit_ms_ = 0;
    std::optional<std::pair<Slot, Tick>> timed_;
    std::uint64_t vote_ms_ = 0;
    std::uint64_t factor_ = 1;
    bool may_double_ = false;
};

}  // namespace gavel::paxos
