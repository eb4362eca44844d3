#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "daemon/peers/front_runners.h"
#include "proto/peer_message.h"

namespace gavel::daemon {

// Which of a leader's messages a client waits for. The others may share a frame with later ones
// (daemon/peers/pace.h). A wrong guess costs time, never safety. Pure.
class Haste {
public:
    // A member counts as one with writers for so many ticks after it has forwarded a command.
    static constexpr std::uint64_t writers_ticks = 100;

    Haste(paxos::MemberId self, paxos::LearnerMode mode) : self_(self), mode_(mode) {}

    // Answers count for one ballot and one set of voters.
    void follow(paxos::Ballot leading, const std::vector<paxos::MemberId>& voters);
    void tick();
    // Also of the leader's own votes: where its disk is the slowest, it needs one more follower.
    void on_message(paxos::MemberId from, const proto::PeerMessage& message);

    bool is_awaited(paxos::MemberId to, const proto::PeerMessage& message) const;

private:
    paxos::MemberId self_;
    paxos::LearnerMode mode_;
    paxos::Ballot leading_{};
    std::vector<paxos::MemberId> voters_;
    FrontRunners voting_;
    FrontRunners confirming_;
    std::uint64_t ticks_ = 0;
    std::map<paxos::MemberId, std::uint64_t> forwarded_at_;
};

}  // namespace gavel::daemon
