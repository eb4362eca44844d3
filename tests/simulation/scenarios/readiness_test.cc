// What a member says that hears nobody.

#include <gtest/gtest.h>

#include "stage.h"

namespace gavel::scenarios {
namespace {

using statemachine::ChangeMembers;
using statemachine::Role;
using statemachine::SetRole;

class Alone : public testing::Test {
protected:
    Alone() : stage({.voters = {1, 2, 3}}) {}

    void SetUp() override {
        ASSERT_TRUE(stage.elect(1));
        ASSERT_TRUE(stage.write(3));
        stage.stop(1);
        stage.stop(2);
        stage.run_for(600);
    }

    Stage stage;
};

TEST_F(Alone, IsNotReady) {
    const auto status = stage.core(3).status();
    EXPECT_FALSE(status.ready);
    EXPECT_EQ(status.not_ready_reason, "no leader is known");
    EXPECT_EQ(status.leader_id, 0);
}

TEST_F(Alone, HoldsCommandsBackAndSaysThatNothingWasDone) {
    const auto result = stage.submit(3, put("k"));
    ASSERT_TRUE(result);
    const auto* failure = std::get_if<core::Failure>(&*result);
    ASSERT_NE(failure, nullptr);
    EXPECT_EQ(failure->kind, core::Failure::Kind::no_leader);
}

TEST(Readiness, ComesBackWithTheLeaderAndSoDoesWhatWasHeldBack) {
    Stage stage({.voters = {1, 2, 3}});
    ASSERT_TRUE(stage.elect(1));
    ASSERT_TRUE(stage.write(3));
    stage.cut({3}, {1, 2});
    stage.run_for(600);
    stage.begin(3, put("held-back"), 5'000);
    stage.run_for(1'000);
    ASSERT_FALSE(stage.core(3).status().ready);

    stage.join({3}, {1, 2});
    EXPECT_TRUE(
        stage.run_until([&] { return stage.core(3).machine().key("held-back") != nullptr; }, 300));
    EXPECT_TRUE(stage.core(3).status().ready);
    EXPECT_EQ(stage.core(3).status().leader_id, 1);
}

// Protects against a verdict after each heartbeat that is late.
TEST(Readiness, StaysWhileHeartbeatsAreLate) {
    Stage stage({.voters = {1, 2, 3}});
    ASSERT_TRUE(stage.elect(1));
    stage.delay(1, 3, 300);
    for (int times = 0; times < 100; ++times) {
        stage.run_for(20);
        ASSERT_TRUE(stage.core(3).status().ready);
    }
}

// Protects against a member that hears no leader because the leader asks it to promise.
TEST(Readiness, StaysWhileTheLeaderAsksNewVotersToPromise) {
    Stage stage({.voters = {1}, .learners = {2, 3}});
    ASSERT_TRUE(stage.elect(1));
    stage.run_for(200);
    stage.lose([](Id, Id to, const auto& message) {
        return to == 1 && as<paxos::Promise>(message) != nullptr;
    });
    stage.begin(1, ChangeMembers{stage.core(1).machine().globals().epochs.back().number,
                                 {SetRole{2, Role::voter}, SetRole{3, Role::voter}}});
    for (int times = 0; times < 100; ++times) {
        stage.run_for(10);
        ASSERT_TRUE(stage.core(2).status().ready) << "after " << times * 10 << " ms";
    }
}

}  // namespace
}  // namespace gavel::scenarios
