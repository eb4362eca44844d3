#include "core/leader/leadership_transfer.h"

#include <gmock/gmock.h>

#include "tests/unit/core/core_parts.h"

namespace gavel::core {
namespace {

class LeadershipTransferTest : public CoreParts {
protected:
    void acknowledge(paxos::MemberId peer, std::uint64_t executed) {
        const paxos::HeartbeatAck ack{context.replica.ballot(), 0, {executed}};
        context.replica.step(paxos::Received{{peer, ack}});
        peers.record_contact(peer);
    }

    LeadershipTransfer transfer{context, peers, turn};
};

TEST_F(LeadershipTransferTest, AFollowerAsksTheLeaderAndRespondsWhenTheTargetLeads) {
    follow(peer2);
    EXPECT_FALSE(transfer.request(7, {.to = 3}, 1'000).has_value());
    EXPECT_EQ(take_sent<proto::HandOverAsk>(peer2).size(), 1U);
    transfer.respond_to_completed();
    EXPECT_TRUE(turn.answers.empty());

    follow(peer3);
    transfer.respond_to_completed();
    EXPECT_EQ(std::get<Led>(take_answers<Turn::HandedOver>().at(0).result).leader_id, 3U);
}

TEST_F(LeadershipTransferTest, AStoppingLeaderPrefersAReadyVoterToABetterInformedOne) {
    lead();
    acknowledge(peer2, 5);
    acknowledge(peer3, 9);
    EXPECT_EQ(transfer.successor_for({}), peer3);
    peers.set_ready(peer3, false);
    EXPECT_EQ(transfer.on_shutdown(), peer2);
}

TEST_F(LeadershipTransferTest, ALeaderYieldsAtMostOnceInAnInterval) {
    lead();
    advance(LeadershipTransfer::yield_every_ms + 1);
    acknowledge(peer2, 0);
    EXPECT_EQ(transfer.yield(), peer2);
    EXPECT_FALSE(transfer.yield().has_value());
}

}  // namespace
}  // namespace gavel::core
