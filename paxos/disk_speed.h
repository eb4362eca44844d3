#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

namespace gavel::paxos {

// How much longer a member waits for promises and votes because its own disk is slow. The others'
// disks are probably alike, and without that time they would outbid one another for ever.
class DiskSpeed {
public:
    explicit DiskSpeed(std::uint64_t timeout_ms) : timeout_ms_(timeout_ms) {}

    // One long commit is a stall that has ended, and says nothing of the next one.
    void on_commit(std::uint64_t took_ms) {
        commit_ms_ = std::min({std::exchange(last_ms_, took_ms), took_ms, commit_ms_max});
    }

    std::uint64_t grace_ms() const {
        return std::max(commits_in_an_election * commit_ms_, timeout_ms_) - timeout_ms_;
    }

private:
    // The candidate's and then a voter's, each behind one that is under way.
    static constexpr std::uint64_t commits_in_an_election = 4;
    static constexpr std::uint64_t commit_ms_max = 10'000;

    std::uint64_t timeout_ms_;
    std::uint64_t last_ms_ = 0;
    std::uint64_t commit_ms_ = 0;
};

}  // namespace gavel::paxos
