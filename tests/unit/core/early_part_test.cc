#include <gmock/gmock.h>

#include "tests/unit/core/core_cluster.h"

namespace gavel::core {
namespace {

// The leader knows that a put is chosen, but no member has executed it.
class EarlyPartTest : public testing::Test {
protected:
    EarlyPartTest() {
        cluster.run_for(1'000);
        submit("a");
        cluster.settle_once();
        cluster.settle_once();
    }

    void submit(const std::string& key) {
        leader.submit(++tickets, {.command = put(key, "v"), .timeout = std::chrono::seconds(1)});
    }

    CoreCluster cluster{3};
    Core& leader = cluster.core(cluster.leader());
    std::uint64_t tickets = 100;
};

TEST_F(EarlyPartTest, HasTheNextProposalBeforeTheLastOneIsExecuted) {
    submit("b");

    const EarlyPart early = leader.hand_on().value();

    EXPECT_EQ(early.at_once.size(), 2U);
    EXPECT_EQ(early.once_durable.size(), 1U);
    EXPECT_FALSE(early.records.empty());
    EXPECT_EQ(leader.machine().key_count(), 0U);
    const Turn rest = leader.end_turn();
    EXPECT_EQ(rest.answers.size(), 1U);
    EXPECT_TRUE(rest.records.empty() && rest.at_once.empty() && rest.once_durable.empty());
}

TEST_F(EarlyPartTest, LetsAFollowerSyncWhileItExecutes) {
    submit("b");
    const Outgoing proposal = leader.end_turn().at_once.at(0);
    Core& follower = cluster.core(proposal.to.number);
    follower.receive({cluster.leader()}, proto::PeerMessage(proposal.message));

    const EarlyPart early = follower.hand_on().value();

    EXPECT_FALSE(early.records.empty());
    EXPECT_TRUE(early.at_once.empty()) << "its vote waits for the disk";
    EXPECT_EQ(follower.machine().key_count(), 0U);
    follower.end_turn();
    EXPECT_EQ(follower.machine().key_count(), 1U);
}

TEST_F(EarlyPartTest, DoesNotDelayTheResponseToASingleWriter) {
    EXPECT_FALSE(leader.hand_on());
    EXPECT_EQ(leader.end_turn().answers.size(), 1U);
}

}  // namespace
}  // namespace gavel::core
