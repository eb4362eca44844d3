// These scenarios check what a member reports when it cannot reach any other member.

#include <gtest/gtest.h>

#include "tests/simulation/scenarios/scripted_cluster.h"

namespace gavel::scenarios {
namespace {

using statemachine::ChangeMembers;
using statemachine::Role;
using statemachine::SetRole;

class Alone : public testing::Test {
protected:
    Alone() : cluster({.voters = {1, 2, 3}}) {}

    void SetUp() override {
        ASSERT_TRUE(cluster.elect(1));
        ASSERT_TRUE(cluster.write(3));
        cluster.stop(1);
        cluster.stop(2);
        cluster.run_for(600);
    }

    ScriptedCluster cluster;
};

TEST_F(Alone, IsNotReady) {
    const auto status = cluster.core(3).status();
    EXPECT_FALSE(status.ready);
    EXPECT_EQ(status.not_ready_reason, "no leader is known");
    EXPECT_EQ(status.leader_id, 0);
}

TEST_F(Alone, HoldsCommandsBackAndSaysThatNothingWasDone) {
    const auto result = cluster.submit(3, put("k"));
    ASSERT_TRUE(result);
    const auto* failure = std::get_if<core::Failure>(&*result);
    ASSERT_NE(failure, nullptr);
    EXPECT_EQ(failure->kind, core::Failure::Kind::no_leader);
}

TEST(Readiness, ReturnsWithTheLeaderAndHeldCommandsAreExecuted) {
    ScriptedCluster cluster({.voters = {1, 2, 3}});
    ASSERT_TRUE(cluster.elect(1));
    ASSERT_TRUE(cluster.write(3));
    cluster.cut({3}, {1, 2});
    cluster.run_for(600);
    cluster.begin(3, put("held-back"), 5'000);
    cluster.run_for(1'000);
    ASSERT_FALSE(cluster.core(3).status().ready);

    cluster.join({3}, {1, 2});
    EXPECT_TRUE(cluster.run_until(
        [&] { return cluster.core(3).machine().key("held-back") != nullptr; }, 300));
    EXPECT_TRUE(cluster.core(3).status().ready);
    EXPECT_EQ(cluster.core(3).status().leader_id, 1);
}

// One late heartbeat must not make a member report that it is not ready.
TEST(Readiness, StaysWhileHeartbeatsAreLate) {
    ScriptedCluster cluster({.voters = {1, 2, 3}});
    ASSERT_TRUE(cluster.elect(1));
    cluster.delay(1, 3, 300);
    for (int times = 0; times < 100; ++times) {
        cluster.run_for(20);
        ASSERT_TRUE(cluster.core(3).status().ready);
    }
}

// A member must not conclude that there is no leader while the leader requests its promise.
TEST(Readiness, StaysWhileTheLeaderAsksNewVotersToPromise) {
    ScriptedCluster cluster({.voters = {1}, .learners = {2, 3}});
    ASSERT_TRUE(cluster.elect(1));
    cluster.run_for(200);
    cluster.lose([](Id, Id to, const auto& message) {
        return to == 1 && as<paxos::Promise>(message) != nullptr;
    });
    cluster.begin(1, ChangeMembers{cluster.core(1).machine().globals().epochs.back().number,
                                   {SetRole{2, Role::voter}, SetRole{3, Role::voter}}});
    for (int times = 0; times < 100; ++times) {
        cluster.run_for(10);
        ASSERT_TRUE(cluster.core(2).status().ready) << "after " << times * 10 << " ms";
    }
}

}  // namespace
}  // namespace gavel::scenarios
