#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "paxos/types.h"

namespace gavel::paxos {

// Computes how much longer a member waits for promises and votes when disks are slow. Without that
// time, candidates would keep pre-empting each other's ballots. Replica owns it.
class SlowDiskTimeouts {
public:
    explicit SlowDiskTimeouts(std::uint64_t timeout_ms) : timeout_ms_(timeout_ms) {}

    // Uses the shorter of the last two commits. A single long one is a stall that has ended, and
    // does not predict the next commit.
    void on_commit(std::uint64_t took_ms) {
        commit_ms_ = std::min({std::exchange(last_ms_, took_ms), took_ms, commit_ms_max});
    }
    // Returns the extra time for an election, assuming that the other disks resemble this member's.
    std::uint64_t grace_ms() const { return grace_for(commit_ms_); }

    // Times one proposal at a time, until the first vote of another member arrives.
    void on_proposed(Slot slot, Tick now) {
        if (!timed_) timed_ = {slot, now};
    }
    bool is_timed_by(Slot voted) const { return timed_ && timed_->first <= voted; }
    void on_timed_vote(Tick now) {
        vote_ms_ = waited_ms(now);
        timed_.reset();
    }
    // A leader gets no extra time if only its own disk is slow, because another member would do
    // better.
    std::uint64_t leader_grace_ms(Tick now) const {
        return grace_for(std::min(commit_ms_, std::max(vote_ms_, waited_ms(now))));
    }

    void on_new_ballot() {
        timed_.reset();
        may_double_ = true;
    }
    // Handles a promise for a ballot that was already abandoned. After a stall many arrive at once,
    // so they count only once for each ballot.
    void on_late_promise() {
        if (std::exchange(may_double_, false)) factor_ = std::min(2 * factor_, factor_max);
    }
    void on_leader() { factor_ = 1; }
    // Extends a candidate's timeout, even if its own disk is fast, because the other disks may be
    // slow.
    std::uint64_t candidate_timeout_ms(std::uint64_t usual_ms) const {
        return std::max(factor_ * usual_ms, usual_ms + grace_ms());
    }

private:
    // An election needs the candidate's commit and then a voter's. Each may wait for one that is
    // already in progress.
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
