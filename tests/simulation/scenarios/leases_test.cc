// Sessions and locks while leadership changes hands in odd ways.

#include <gtest/gtest.h>

#include "stage.h"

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

// 3 led; 1 and 2 learned from it and know no later ballot. 5 leads at a larger one when its disk
// stalls. The set of 1, 2 and 5 is chosen by the others' votes, and 1 comes to lead it with the
// vote of 2, while 5 goes on leading: what would depose either waits for that disk.
class TwoSets : public testing::Test {
protected:
    TwoSets() : stage({.voters = {3, 4, 5}, .learners = {1, 2}}) {}

    // 5 knows as much of keep-alives at 1 as its disk lets it learn, and leads still.
    void thaw_the_disk_late() {
        while (stage.now() - frozen_at < 1'500) stage.run_for(10);
        ASSERT_TRUE(stage.leads(5));
        stage.thaw_disk(5);
    }

    void part_with_sessions(const std::vector<std::int64_t>& ttls) {
        ASSERT_TRUE(stage.elect(3));
        stage.run_for(100);
        stage.cut({1, 2}, {3, 4, 5});
        ASSERT_TRUE(stage.elect(5));
        for (const auto ttl : ttls) {
            const auto opened =
                stage.outcome<SessionOpened>(5, OpenSession{.name = "client", .ttl = ttl});
            ASSERT_TRUE(opened);
            sessions.push_back(opened->session);
        }

        stage.freeze_disk(5);
        frozen_at = stage.now();
        stage.begin(5, ChangeMembers{stage.core(5).machine().globals().epochs.back().number,
                                     {SetRole{1, statemachine::Role::voter},
                                      SetRole{2, statemachine::Role::voter}, RemoveMember{3},
                                      RemoveMember{4}}});
        stage.join({5}, {2});
        ASSERT_TRUE(stage.run_until([&] { return stage.applied(2) == stage.applied(5); }, 300));
        stage.stop(3);
        stage.stop(4);
        stage.tell_progress(2, 1);
        ASSERT_TRUE(stage.run_until([&] { return stage.applied(1) == stage.applied(2); }, 600));
        ASSERT_TRUE(stage.elect(1));
        ASSERT_TRUE(stage.leads(5)) << "there are two leaders";
    }

    Stage stage;
    std::vector<SessionId> sessions;
    paxos::Tick frozen_at{};
};

// Protects against expiries that rest on another leader's start: the client would go on working
// beside the next holder of its lock.
TEST_F(TwoSets, ASessionLivesAsLongAsItsLastConfirmedKeepAliveSaid) {
    part_with_sessions({1'700});  // Of which 5 knows no keep-alive.
    const SessionId holder = sessions.at(0);
    std::optional<std::uint64_t> left;
    paxos::Tick kept_at{};
    while (stage.now() - frozen_at < 1'400) {
        kept_at = stage.now();
        left = stage.keep_alive(1, holder);
        ASSERT_TRUE(left);
        stage.run_for(50);
    }
    thaw_the_disk_late();

    while (stage.now() - kept_at < *left) {
        ASSERT_NE(stage.core(5).machine().session(holder), nullptr)
            << "lapsed " << stage.now() - kept_at << " ms after the keep-alive";
        stage.run_for(10);
    }
}

// Protects against a leader that waits for expiries which had no effect: no more would follow.
TEST_F(TwoSets, SessionsThatNobodyKeepsAliveLapse) {
    part_with_sessions({1'000, 1'200});
    thaw_the_disk_late();
    EXPECT_TRUE(stage.run_until([&] { return stage.core(5).machine().sessions().empty(); }, 2'000));
}

// A command reached 2 only; 2 stood and nobody heard more of it than its ballot. 3 leads when what
// 2 had accepted comes to light: the start of a leader that never led.
TEST(Leases, GoOnBehindTheStartOfALeaderThatNeverLed) {
    Stage stage({.voters = {1, 2, 3, 4, 5}});
    ASSERT_TRUE(stage.elect(1));
    stage.lose([](Id from, Id to, const auto& message) {
        return from == 1 && to != 2 && as<paxos::Accept>(message) != nullptr;
    });
    stage.begin(1, put("x"));
    stage.cut({1}, {2, 3, 4, 5});
    stage.lose([](Id from, Id, const auto& message) {
        return from == 2 && as<paxos::Accept>(message) != nullptr;
    });
    stage.stand(2);
    ASSERT_EQ(stage.core(2).replica().role(), paxos::Role::leader);

    stage.cut({2}, {4, 5});
    stage.delay(2, 3, 300);
    ASSERT_TRUE(stage.elect(3));
    const auto own_start = stage.core(3).machine().globals().leader_start;
    const auto latest = [&] { return stage.core(3).machine().globals().leader_start; };
    ASSERT_TRUE(stage.run_until([&] { return latest() != own_start; }, 500))
        << "the start of 2 is executed behind that of 3";
    EXPECT_TRUE(stage.run_until([&] { return latest() == own_start + 2 && stage.leads(3); }, 100))
        << "3 starts anew";
    const auto opened =
        stage.outcome<SessionOpened>(3, OpenSession{.name = "short", .ttl = ttl_ms});
    ASSERT_TRUE(opened);
    EXPECT_TRUE(stage.keep_alive(3, opened->session));
    EXPECT_TRUE(stage.run_until(
        [&] { return stage.core(3).machine().session(opened->session) == nullptr; }, 2 * ttl_ms));
}

// One command grants a lock to so many at once, and leaves the others to the next. Protects against
// the next that waits for a lock-delay which an operator has ended.
TEST(Leases, ALockDelayThatAnOperatorEndedIsOverForAllWhoWait) {
    Stage stage({.voters = {1}, .limits = {.grants_per_command = 1}});
    ASSERT_TRUE(stage.elect(1));
    const auto open = [&](std::int64_t ttl, std::int64_t delay) {
        const auto opened = stage.outcome<SessionOpened>(
            1, OpenSession{.name = "client", .ttl = ttl, .lock_delay = delay});
        return opened ? opened->session : 0;
    };
    const SessionId lapses = open(300, 60'000);
    const SessionId second = open(60'000, 0);
    const SessionId third = open(60'000, 0);
    stage.begin(1, AcquireLock{.name = "lock", .session = lapses});
    for (const SessionId waits : {second, third}) {
        stage.begin(1, AcquireLock{.name = "lock",
                                   .session = waits,
                                   .wait = 30'000,
                                   .mode = statemachine::LockMode::shared});
    }
    stage.run_for(1'000);
    const auto holds = [&](SessionId id) {
        return stage.core(1).machine().holder("lock", id) != nullptr;
    };
    ASSERT_FALSE(holds(lapses) || holds(second)) << "under delay";

    stage.begin(1, ReleaseLock{.name = "lock", .force = true, .reason = "test", .author = "test"});
    ASSERT_TRUE(stage.run_until([&] { return holds(second); }, 100));
    EXPECT_TRUE(stage.run_until([&] { return holds(third); }, 100));
}

}  // namespace
}  // namespace gavel::scenarios
