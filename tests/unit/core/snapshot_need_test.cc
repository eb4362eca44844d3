#include <gmock/gmock.h>

#include "tests/unit/core/core_cluster.h"

namespace gavel::core {
namespace {

TEST(SnapshotNeed, IsAssumedOfAMemberThatLacksTruncatedEntries) {
    CoreCluster cluster(3);
    Core& leader = cluster.core(cluster.leader());
    const auto other = cluster.follower();
    leader.on_log_cut({10});

    for (const statemachine::Revision applied : {8U, 9U}) {
        leader.receive({other}, proto::MemberReport{.applied = applied});
        EXPECT_EQ(leader.status().members.at(other - 1U).needs_snapshot, applied == 8);
    }
}

TEST(SnapshotNeed, IsNoLongerAssumedOnceAMemberHasLearnedFromALongerLog) {
    CoreCluster cluster(3);
    cluster.run_for(2'000);
    const auto leader = cluster.leader();
    const auto lagging = cluster.follower();
    Core& third = cluster.core(static_cast<std::uint16_t>(lagging % 3 + 1));
    cluster.cut_link = {leader, lagging};
    for (int count = 0; count < 4; ++count) cluster.submit(leader, put("k", "v"));
    third.on_log_cut({third.machine().revision()});
    cluster.core(lagging).report_soon();
    cluster.run_for(10);
    ASSERT_TRUE(third.status().members.at(lagging - 1U).needs_snapshot);

    cluster.cut_link = {};
    cluster.run_for(500);  // The next regular report is not due yet.

    ASSERT_EQ(cluster.core(lagging).machine().revision(), third.machine().revision());
    EXPECT_FALSE(third.status().members.at(lagging - 1U).needs_snapshot);
}

TEST(SnapshotNeed, DelaysThePromotionOfAJoiningMember) {
    CoreCluster cluster(3);
    const auto leader = cluster.leader();
    cluster.change(leader, {statemachine::AddMember{
                               .name = "n4", .peer_address = "n4:1", .wants_vote = true}});
    cluster.core(leader).on_log_cut({1'000});
    cluster.start(4);
    cluster.run_for(2'000);
    EXPECT_FALSE(cluster.is_voter(leader, 4));

    cluster.core(leader).on_log_cut({1});
    cluster.run_for(2'000);

    EXPECT_TRUE(cluster.is_voter(leader, 4));
}

// No peer answers its snapshot requests, so it keeps fetching until it catches up from the log.
class FetchingMember : public testing::Test {
protected:
    void SetUp() override {
        cluster.run_for(2'000);
        const paxos::Slot next = cluster.core(fetcher).replica().chosen_prefix().next();
        cluster.core(fetcher).receive(
            {leader}, paxos::Message(paxos::LearnAnswer{.from = next, .oldest = next.next()}));
        cluster.settle();
    }
    bool knows_of_the_fetch(std::uint16_t observer) {
        return cluster.core(observer).status().members.at(fetcher - 1U).needs_snapshot;
    }

    CoreCluster cluster{3};
    std::uint16_t leader = cluster.leader();
    std::uint16_t fetcher = leader == 1 ? 2 : 1;
    std::uint16_t third = leader == 3 ? 2 : 3;
};

TEST_F(FetchingMember, NotifiesAllPeersAtOnceAndIsNotReadyUntilItHasCaughtUp) {
    EXPECT_EQ(cluster.core(fetcher).status().not_ready_reason, "fetching a snapshot");
    for (const auto observer : {leader, fetcher, third}) EXPECT_TRUE(knows_of_the_fetch(observer));

    cluster.submit(leader, put("k", "v"));
    cluster.run_for(200);

    EXPECT_TRUE(cluster.core(fetcher).status().ready);
    for (const auto observer : {leader, fetcher, third}) EXPECT_FALSE(knows_of_the_fetch(observer));
}

TEST_F(FetchingMember, DoesNotSucceedALeader) {
    cluster.core(leader).begin_shutdown();
    cluster.run_for(100);

    EXPECT_EQ(cluster.leader(), third);
}

}  // namespace
}  // namespace gavel::core
