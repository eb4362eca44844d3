// That a healthy majority goes on, whatever one disk or link does.

#include <gtest/gtest.h>

#include "stage.h"

namespace gavel::scenarios {
namespace {

using statemachine::ChangeMembers;
using statemachine::OpenSession;
using statemachine::Role;
using statemachine::SessionOpened;
using statemachine::SetRole;

constexpr std::uint64_t patience_ms = 5'000;  // A leader that gets nothing chosen yields in 2 s.

TEST(Progress, ALeaderWhoseDiskStallsYieldsThoughTheOthersVote) {
    Stage stage({.voters = {1, 2, 3}, .elections = true});
    ASSERT_TRUE(
        stage.run_until([&] { return stage.leads(1) || stage.leads(2) || stage.leads(3); }));
    const Id leader = stage.leads(1) ? 1 : stage.leads(2) ? 2 : 3;
    const Id other = leader % 3 + 1;
    stage.freeze_disk(leader);
    ASSERT_TRUE(stage.write(other)) << "the others' votes do";

    EXPECT_TRUE(stage.run_until([&] { return !stage.leads(leader); }, patience_ms));
    EXPECT_TRUE(stage.run_until([&] { return stage.write(other); }, patience_ms));
}

// The leader's own disk holds back what the next set has to promise.
TEST(Progress, ASetThatTheLeaderCannotAskToPromiseFindsALeader) {
    Stage stage({.voters = {1, 2, 3}, .learners = {4, 5}, .elections = true});
    ASSERT_TRUE(
        stage.run_until([&] { return stage.leads(1) || stage.leads(2) || stage.leads(3); }));
    const Id leader = stage.leads(1) ? 1 : stage.leads(2) ? 2 : 3;
    const Id second = leader % 3 + 1;
    const Id third = second % 3 + 1;
    stage.run_for(300);
    stage.freeze_disk(leader);
    stage.begin(leader,
                ChangeMembers{stage.core(leader).machine().globals().epochs.back().number,
                              {SetRole{4, Role::voter}, SetRole{5, Role::voter},
                               SetRole{second, Role::learner}, SetRole{third, Role::learner}}});

    EXPECT_TRUE(stage.run_until([&] { return stage.write(4, 500); }, 2 * patience_ms));
}

// The leader reaches two of four others, and one of these has a disk that stands still: it answers
// heartbeats, and never votes. The three that are well and connected have to do without the leader.
TEST(Progress, ALeaderThatGetsNothingChosenYields) {
    Stage stage({.voters = {1, 2, 3, 4, 5}});
    ASSERT_TRUE(stage.elect(1));
    stage.cut({1}, {4, 5});
    stage.freeze_disk(3);
    ASSERT_FALSE(stage.write(2, 500));

    EXPECT_TRUE(stage.run_until([&] { return !stage.leads(1); }, patience_ms));
}

TEST(Progress, ALeaderGoesOnWithoutWritesAndWithoutItsDisk) {
    Stage stage({.voters = {1, 2, 3}});
    ASSERT_TRUE(stage.elect(1));
    stage.run_for(1'500);
    stage.freeze_disk(1);
    stage.run_for(patience_ms);
    EXPECT_TRUE(stage.leads(1));
}

// Protects against a leader that counts the time since the oldest slot only, however fast slots go.
TEST(Progress, ALeaderWhoseSlotsAreSlowAndGoOnStays) {
    Stage stage({.voters = {1, 2, 3}});
    ASSERT_TRUE(stage.elect(1));
    stage.delay(2, 1, 300);
    stage.delay(3, 1, 300);
    for (int written = 0; written < 12; ++written) {
        for (int beside = 0; beside < 4; ++beside) stage.begin(1, put("k"));
        ASSERT_TRUE(stage.write(1));
    }
    EXPECT_TRUE(stage.leads(1));
}

// Protects against a leader that yields where nobody could do more: reads and keep-alives need no
// disk, and would end with it.
TEST(Progress, ALeaderThatAllAnswerStaysWhileTheirDisksStall) {
    Stage stage({.voters = {1, 2, 3}});
    ASSERT_TRUE(stage.elect(1));
    const auto opened =
        stage.outcome<SessionOpened>(1, OpenSession{.name = "client", .ttl = 2 * patience_ms});
    ASSERT_TRUE(opened);
    stage.freeze_disk(2);
    stage.freeze_disk(3);
    stage.begin(1, put("late"), 2 * patience_ms);
    const auto frozen_at = stage.now();
    while (stage.now() - frozen_at < patience_ms) {
        ASSERT_TRUE(stage.keep_alive(1, opened->session))
            << "after " << stage.now() - frozen_at << " ms";
        stage.run_for(100);
    }

    stage.thaw_disk(2);
    EXPECT_TRUE(
        stage.run_until([&] { return stage.core(1).machine().key("late") != nullptr; }, 300));
}

// Protects against a leader that takes the time that a vote waits for its turn for a disk that
// stalls.
TEST(Progress, ALeaderStaysWhileAllDisksAreBusyAndGoOn) {
    Stage stage({.voters = {1, 2, 3}});
    ASSERT_TRUE(stage.elect(1));
    for (Id id = 1; id <= 3; ++id) stage.slow_disk(id, 300);
    for (int written = 0; written < 500; ++written) {
        stage.begin(1, put("k"));
        stage.run_for(10);
        ASSERT_TRUE(stage.leads(1)) << "after " << written * 10 << " ms";
    }
}

// Protects against members that depose one another for ever, each because of its own disk.
TEST(Progress, DisksThatTakeLongerThanASilentLeaderIsWaitedForAreWorkedWith) {
    Stage stage({.voters = {1, 2, 3}, .elections = true});
    for (Id id = 1; id <= 3; ++id) stage.slow_disk(id, 600);
    int written = 0;
    for (int times = 0; times < 30; ++times) written += stage.write(1, 2'000) ? 1 : 0;
    EXPECT_GT(written, 15);
}

TEST(Progress, DisksThatAreFarSlowerThanTheTimeoutFindALeaderAndKeepIt) {
    for (const std::uint64_t commit_ms : {1'100U, 2'500U, 8'000U}) {
        for (const auto& voters : {std::vector<Id>{1, 2}, {1, 2, 3}, {1, 2, 3, 4, 5}}) {
            SCOPED_TRACE(testing::Message() << voters.size() << " voters, " << commit_ms << " ms");
            Stage stage({.voters = voters, .elections = true});
            for (const Id id : voters) stage.slow_disk(id, commit_ms + 30UL * id);

            ASSERT_TRUE(stage.run_until([&] { return stage.applied(1) > 0; }, 12 * commit_ms));

            const auto ballot = stage.core(1).replica().promised();
            for (int times = 0; times < 5; ++times) EXPECT_TRUE(stage.write(1, 4 * commit_ms));
            EXPECT_EQ(stage.core(1).replica().promised(), ballot);
        }
    }
}

TEST(Progress, ACandidateOnAQuickDiskWaitsForThePromiseOfASlowOne) {
    for (const std::uint64_t commit_ms : {2'500U, 8'000U}) {
        Stage stage({.voters = {1, 2}, .elections = true});
        stage.slow_disk(2, commit_ms);

        EXPECT_TRUE(stage.run_until([&] { return stage.applied(1) > 0; }, 12 * commit_ms));
    }
}

}  // namespace
}  // namespace gavel::scenarios
