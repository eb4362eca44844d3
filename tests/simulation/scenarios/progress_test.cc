// These scenarios check that a healthy majority makes progress, whatever one disk or link does.

#include <gtest/gtest.h>

#include "tests/simulation/scenarios/scripted_cluster.h"

namespace gavel::scenarios {
namespace {

using statemachine::ChangeMembers;
using statemachine::OpenSession;
using statemachine::Role;
using statemachine::SessionOpened;
using statemachine::SetRole;

// A leader that gets nothing chosen steps down within 2 s.
constexpr std::uint64_t time_limit_ms = 5'000;

TEST(Progress, ALeaderWhoseDiskStallsYieldsThoughTheOthersVote) {
    ScriptedCluster cluster({.voters = {1, 2, 3}, .elections = true});
    ASSERT_TRUE(cluster.run_until(
        [&] { return cluster.leads(1) || cluster.leads(2) || cluster.leads(3); }));
    const Id leader = cluster.leads(1) ? 1 : cluster.leads(2) ? 2 : 3;
    const Id other = leader % 3 + 1;
    cluster.freeze_disk(leader);
    ASSERT_TRUE(cluster.write(other)) << "the others' votes do";

    EXPECT_TRUE(cluster.run_until([&] { return !cluster.leads(leader); }, time_limit_ms));
    EXPECT_TRUE(cluster.run_until([&] { return cluster.write(other); }, time_limit_ms));
}

// The leader's own disk holds back its request for the next set's promises.
TEST(Progress, ASetThatTheLeaderCannotAskToPromiseFindsALeader) {
    ScriptedCluster cluster({.voters = {1, 2, 3}, .learners = {4, 5}, .elections = true});
    ASSERT_TRUE(cluster.run_until(
        [&] { return cluster.leads(1) || cluster.leads(2) || cluster.leads(3); }));
    const Id leader = cluster.leads(1) ? 1 : cluster.leads(2) ? 2 : 3;
    const Id second = leader % 3 + 1;
    const Id third = second % 3 + 1;
    cluster.run_for(300);
    cluster.freeze_disk(leader);
    cluster.begin(leader,
                  ChangeMembers{cluster.core(leader).machine().globals().epochs.back().number,
                                {SetRole{4, Role::voter}, SetRole{5, Role::voter},
                                 SetRole{second, Role::learner}, SetRole{third, Role::learner}}});

    EXPECT_TRUE(cluster.run_until([&] { return cluster.write(4, 500); }, 2 * time_limit_ms));
}

// The leader reaches two of the four other members. One of those has a stalled disk, so it responds
// to heartbeats but never votes. The three healthy, connected members must continue without the
// leader.
TEST(Progress, ALeaderThatGetsNothingChosenYields) {
    ScriptedCluster cluster({.voters = {1, 2, 3, 4, 5}});
    ASSERT_TRUE(cluster.elect(1));
    cluster.cut({1}, {4, 5});
    cluster.freeze_disk(3);
    ASSERT_FALSE(cluster.write(2, 500));

    EXPECT_TRUE(cluster.run_until([&] { return !cluster.leads(1); }, time_limit_ms));
}

TEST(Progress, AnIdleLeaderStaysWhileItsDiskStalls) {
    ScriptedCluster cluster({.voters = {1, 2, 3}});
    ASSERT_TRUE(cluster.elect(1));
    cluster.run_for(1'500);
    cluster.freeze_disk(1);
    cluster.run_for(time_limit_ms);
    EXPECT_TRUE(cluster.leads(1));
}

// A leader must take progress into account, and not only the age of its oldest open slot.
TEST(Progress, ALeaderStaysWhileSlowSlotsMakeProgress) {
    ScriptedCluster cluster({.voters = {1, 2, 3}});
    ASSERT_TRUE(cluster.elect(1));
    cluster.delay(2, 1, 300);
    cluster.delay(3, 1, 300);
    for (int written = 0; written < 12; ++written) {
        for (int extra = 0; extra < 4; ++extra) cluster.begin(1, put("k"));
        ASSERT_TRUE(cluster.write(1));
    }
    EXPECT_TRUE(cluster.leads(1));
}

// A leader must not step down when no other member could do better. Reads and keep-alives need no
// disk, and would stop without a leader.
TEST(Progress, ALeaderStaysWhileAllFollowersRespondButTheirDisksStall) {
    ScriptedCluster cluster({.voters = {1, 2, 3}});
    ASSERT_TRUE(cluster.elect(1));
    const auto opened =
        cluster.outcome<SessionOpened>(1, OpenSession{.name = "client", .ttl = 2 * time_limit_ms});
    ASSERT_TRUE(opened);
    cluster.freeze_disk(2);
    cluster.freeze_disk(3);
    cluster.begin(1, put("late"), 2 * time_limit_ms);
    const auto frozen_at = cluster.now();
    while (cluster.now() - frozen_at < time_limit_ms) {
        ASSERT_TRUE(cluster.keep_alive(1, opened->session))
            << "after " << cluster.now() - frozen_at << " ms";
        cluster.run_for(100);
    }

    cluster.thaw_disk(2);
    EXPECT_TRUE(
        cluster.run_until([&] { return cluster.core(1).machine().key("late") != nullptr; }, 300));
}

// A leader must not mistake a vote that queues behind other commits for a stalled disk.
TEST(Progress, ALeaderStaysWhileAllDisksAreBusyButMakeProgress) {
    ScriptedCluster cluster({.voters = {1, 2, 3}});
    ASSERT_TRUE(cluster.elect(1));
    for (Id id = 1; id <= 3; ++id) cluster.slow_disk(id, 300);
    for (int written = 0; written < 500; ++written) {
        cluster.begin(1, put("k"));
        cluster.run_for(10);
        ASSERT_TRUE(cluster.leads(1)) << "after " << written * 10 << " ms";
    }
}

// Members must not depose one another endlessly, each because of its own slow disk.
TEST(Progress, WritesSucceedOnDisksSlowerThanTheElectionTimeout) {
    ScriptedCluster cluster({.voters = {1, 2, 3}, .elections = true});
    for (Id id = 1; id <= 3; ++id) cluster.slow_disk(id, 600);
    int written = 0;
    for (int times = 0; times < 30; ++times) written += cluster.write(1, 2'000) ? 1 : 0;
    EXPECT_GT(written, 15);
}

TEST(Progress, DisksThatAreFarSlowerThanTheTimeoutFindALeaderAndKeepIt) {
    for (const std::uint64_t commit_ms : {1'100U, 2'500U, 8'000U}) {
        for (const auto& voters : {std::vector<Id>{1, 2}, {1, 2, 3}, {1, 2, 3, 4, 5}}) {
            SCOPED_TRACE(testing::Message() << voters.size() << " voters, " << commit_ms << " ms");
            ScriptedCluster cluster({.voters = voters, .elections = true});
            for (const Id id : voters) cluster.slow_disk(id, commit_ms + 30UL * id);

            ASSERT_TRUE(cluster.run_until([&] { return cluster.applied(1) > 0; }, 12 * commit_ms));

            const auto ballot = cluster.core(1).replica().promised();
            for (int times = 0; times < 5; ++times) EXPECT_TRUE(cluster.write(1, 4 * commit_ms));
            EXPECT_EQ(cluster.core(1).replica().promised(), ballot);
        }
    }
}

TEST(Progress, ACandidateOnAQuickDiskWaitsForThePromiseOfASlowOne) {
    for (const std::uint64_t commit_ms : {2'500U, 8'000U}) {
        ScriptedCluster cluster({.voters = {1, 2}, .elections = true});
        cluster.slow_disk(2, commit_ms);

        EXPECT_TRUE(cluster.run_until([&] { return cluster.applied(1) > 0; }, 12 * commit_ms));
    }
}

}  // namespace
}  // namespace gavel::scenarios
