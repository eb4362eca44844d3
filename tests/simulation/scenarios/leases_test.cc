// These scenarios check sessions and locks during unusual changes of leader.

#include <gtest/gtest.h>

#include "tests/simulation/scenarios/scripted_cluster.h"

namespace gavel::scenarios {
namespace {

using statemachine::AcquireLock;
using statemachine::ChangeMembers;
using statemachine::OpenSession;
using statemachine::ReleaseLock;
using statemachine::RemoveMember;
using statemachine::SessionId;
using statemachine::SessionOpened;
using statemachine::SetRole;

constexpr std::int64_t ttl_ms = 1'000;

// Member 3 was the leader; members 1 and 2 learned from it and know no later ballot. Member 5 leads
// at a higher ballot when its disk stalls. The other voters choose the set {1, 2, 5}, and member 1
// becomes its leader with the vote of member 2. Member 5 also remains leader, because the messages
// that would depose either one wait for its disk.
class TwoSets : public testing::Test {
protected:
    TwoSets() : cluster({.voters = {3, 4, 5}, .learners = {1, 2}}) {}

    // Member 5 is still leader, and knows only as much of the keep-alives at member 1 as its frozen
    // disk let it learn.
    void thaw_the_disk_late() {
        while (cluster.now() - frozen_at < 1'500) cluster.run_for(10);
        ASSERT_TRUE(cluster.leads(5));
        cluster.thaw_disk(5);
    }

    void split_with_sessions(const std::vector<std::int64_t>& ttls) {
        ASSERT_TRUE(cluster.elect(3));
        cluster.run_for(100);
        cluster.cut({1, 2}, {3, 4, 5});
        ASSERT_TRUE(cluster.elect(5));
        for (const auto ttl : ttls) {
            const auto opened =
                cluster.outcome<SessionOpened>(5, OpenSession{.name = "client", .ttl = ttl});
            ASSERT_TRUE(opened);
            sessions.push_back(opened->session);
        }

        cluster.freeze_disk(5);
        frozen_at = cluster.now();
        cluster.begin(5, ChangeMembers{cluster.core(5).machine().globals().epochs.back().number,
                                       {SetRole{1, statemachine::Role::voter},
                                        SetRole{2, statemachine::Role::voter}, RemoveMember{3},
                                        RemoveMember{4}}});
        cluster.join({5}, {2});
        ASSERT_TRUE(
            cluster.run_until([&] { return cluster.applied(2) == cluster.applied(5); }, 300));
        cluster.stop(3);
        cluster.stop(4);
        cluster.report_progress(2, 1);
        ASSERT_TRUE(
            cluster.run_until([&] { return cluster.applied(1) == cluster.applied(2); }, 600));
        ASSERT_TRUE(cluster.elect(1));
        ASSERT_TRUE(cluster.leads(5)) << "there are two leaders";
    }

    ScriptedCluster cluster;
    std::vector<SessionId> sessions;
    paxos::Tick frozen_at{};
};

// An expiry must not rely on another leader's LeaderStart. Otherwise the client would keep working
// at the same time as the next holder of its lock.
TEST_F(TwoSets, ASessionLivesAsLongAsItsLastConfirmedKeepAliveSaid) {
    split_with_sessions({1'700});  // Member 5 sees no keep-alive of this session.
    const SessionId holder = sessions.at(0);
    std::optional<std::uint64_t> left;
    paxos::Tick kept_at{};
    while (cluster.now() - frozen_at < 1'400) {
        kept_at = cluster.now();
        left = cluster.keep_alive(1, holder);
        ASSERT_TRUE(left);
        cluster.run_for(50);
    }
    thaw_the_disk_late();

    while (cluster.now() - kept_at < *left) {
        ASSERT_NE(cluster.core(5).machine().session(holder), nullptr)
            << "lapsed " << cluster.now() - kept_at << " ms after the keep-alive";
        cluster.run_for(10);
    }
}

// A leader must not keep waiting for expiries that had no effect, or it would propose no more.
TEST_F(TwoSets, SessionsWithoutKeepAlivesExpire) {
    split_with_sessions({1'000, 1'200});
    thaw_the_disk_late();
    EXPECT_TRUE(
        cluster.run_until([&] { return cluster.core(5).machine().sessions().empty(); }, 2'000));
}

// A command reaches only member 2. Member 2 then wins an election, but the others see only its
// ballot. Member 3 is the leader when it discovers what member 2 had accepted: the LeaderStart of a
// leader that never served.
TEST(Leases, WorkAfterTheStartOfALeaderThatNeverServed) {
    ScriptedCluster cluster({.voters = {1, 2, 3, 4, 5}});
    ASSERT_TRUE(cluster.elect(1));
    cluster.lose([](Id from, Id to, const auto& message) {
        return from == 1 && to != 2 && as<paxos::Accept>(message) != nullptr;
    });
    cluster.begin(1, put("x"));
    cluster.cut({1}, {2, 3, 4, 5});
    cluster.lose([](Id from, Id, const auto& message) {
        return from == 2 && as<paxos::Accept>(message) != nullptr;
    });
    cluster.start_election(2);
    ASSERT_EQ(cluster.core(2).replica().role(), paxos::Role::leader);

    cluster.cut({2}, {4, 5});
    cluster.delay(2, 3, 300);
    ASSERT_TRUE(cluster.elect(3));
    const auto own_start = cluster.core(3).machine().globals().leader_start;
    const auto latest = [&] { return cluster.core(3).machine().globals().leader_start; };
    ASSERT_TRUE(cluster.run_until([&] { return latest() != own_start; }, 500))
        << "the start of 2 is executed behind that of 3";
    EXPECT_TRUE(
        cluster.run_until([&] { return latest() == own_start + 2 && cluster.leads(3); }, 100))
        << "3 starts anew";
    const auto opened =
        cluster.outcome<SessionOpened>(3, OpenSession{.name = "short", .ttl = ttl_ms});
    ASSERT_TRUE(opened);
    EXPECT_TRUE(cluster.keep_alive(3, opened->session));
    EXPECT_TRUE(cluster.run_until(
        [&] { return cluster.core(3).machine().session(opened->session) == nullptr; }, 2 * ttl_ms));
}

// One command grants a lock to a limited number of waiters and leaves the rest to the next command.
// That command must not wait for a lock-delay that an operator has ended.
TEST(Leases, ALockDelayThatAnOperatorEndedIsOverForAllWhoWait) {
    ScriptedCluster cluster({.voters = {1}, .limits = {.grants_per_command = 1}});
    ASSERT_TRUE(cluster.elect(1));
    const auto open = [&](std::int64_t ttl, std::int64_t delay) {
        const auto opened = cluster.outcome<SessionOpened>(
            1, OpenSession{.name = "client", .ttl = ttl, .lock_delay = delay});
        return opened ? opened->session : 0;
    };
    const SessionId expiring = open(300, 60'000);
    const SessionId second = open(60'000, 0);
    const SessionId third = open(60'000, 0);
    cluster.begin(1, AcquireLock{.name = "lock", .session = expiring});
    for (const SessionId waits : {second, third}) {
        cluster.begin(1, AcquireLock{.name = "lock",
                                     .session = waits,
                                     .wait = 30'000,
                                     .mode = statemachine::LockMode::shared});
    }
    cluster.run_for(1'000);
    const auto holds = [&](SessionId id) {
        return cluster.core(1).machine().holder("lock", id) != nullptr;
    };
    ASSERT_FALSE(holds(expiring) || holds(second)) << "under delay";

    cluster.begin(1,
                  ReleaseLock{.name = "lock", .force = true, .reason = "test", .author = "test"});
    ASSERT_TRUE(cluster.run_until([&] { return holds(second); }, 100));
    EXPECT_TRUE(cluster.run_until([&] { return holds(third); }, 100));
}

}  // namespace
}  // namespace gavel::scenarios
