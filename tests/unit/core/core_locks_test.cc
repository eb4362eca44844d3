// Core: locks whose waits, sessions and hand-overs need more than one command.

#include <gmock/gmock.h>

#include "core/core.h"
#include "tests/unit/core/core_cluster.h"

namespace gavel::core {
namespace {

using namespace std::chrono_literals;
using Cluster = CoreCluster;

TEST(CoreLocks, AnswersAWaitForSeveralLocksWhenTheLastOfThemComes) {
    Cluster cluster(3);
    const auto leader = cluster.leader();
    const auto follower = cluster.follower();
    const auto first = cluster.open_session(leader, 60'000);
    const auto second = cluster.open_session(follower, 60'000);
    cluster.submit(leader, statemachine::AcquireLock{.name = "b", .session = first});
    const statemachine::AcquireLocks both{
        .session = second, .locks = {{"b"}, {"a"}}, .wait = 30'000};

    cluster.core(follower).submit(7'000, {.command = both, .timeout = 1s});
    cluster.run_for(500);
    EXPECT_FALSE(cluster.submitted.contains(7'000));
    cluster.submit(leader, statemachine::ReleaseLock{.name = "b", .session = first});
    cluster.run_for(100);

    ASSERT_TRUE(cluster.submitted.contains(7'000));
    const auto granted = cluster.outcome<statemachine::LockGranted>(cluster.submitted.at(7'000));
    ASSERT_TRUE(granted);
    EXPECT_TRUE(cluster.core(leader).machine().is_live("a", granted->token));
    EXPECT_TRUE(cluster.core(leader).machine().is_live("b", granted->token));
}

TEST(CoreLocks, TakesAnAcquireOfSeveralOutOfEveryQueueWhenItsTimeIsUp) {
    Cluster cluster(3);
    const auto leader = cluster.leader();
    const auto first = cluster.open_session(leader, 60'000);
    const auto second = cluster.open_session(leader, 60'000);
    cluster.submit(leader, statemachine::AcquireLock{.name = "a", .session = first});

    const auto result = cluster.submit(
        cluster.follower(),
        statemachine::AcquireLocks{.session = second, .locks = {{"b"}, {"a"}}, .wait = 500});

    ASSERT_TRUE(cluster.outcome<statemachine::LockHeld>(result));
    EXPECT_EQ(cluster.core(leader).machine().queue_length("a"), 0U);
    EXPECT_EQ(cluster.core(leader).machine().queue_length("b"), 0U);
}

TEST(CoreLocks, MakesASessionForAnAcquireThatWaitsAndTellsItWithTheGrant) {
    Cluster cluster(3);
    const auto leader = cluster.leader();
    const auto follower = cluster.follower();
    const auto first = cluster.open_session(leader, 60'000);
    cluster.submit(leader, statemachine::AcquireLock{.name = "l", .session = first});
    const statemachine::AcquireLock acquire{
        .name = "l", .session = 0, .wait = 30'000, .ttl = 1'000};

    cluster.core(follower).submit(7'000, {.command = acquire, .timeout = 1s});
    cluster.run_for(3'000);
    ASSERT_FALSE(cluster.submitted.contains(7'000)) << "it waits longer than its time to live";
    cluster.submit(leader, statemachine::ReleaseLock{.name = "l", .session = first});
    cluster.run_for(100);

    ASSERT_TRUE(cluster.submitted.contains(7'000));
    const auto granted = cluster.outcome<statemachine::LockGranted>(cluster.submitted.at(7'000));
    ASSERT_TRUE(granted);
    EXPECT_NE(cluster.core(leader).machine().session(granted->session), nullptr);
    cluster.run_for(1'500);
    EXPECT_EQ(cluster.core(leader).machine().session(granted->session), nullptr)
        << "from the grant on it has to be kept alive";
}

TEST(CoreLocks, LeavesNoSessionBehindWhenAnAcquireThatMadeOneTimesOut) {
    Cluster cluster(3);
    const auto leader = cluster.leader();
    const auto first = cluster.open_session(leader, 60'000);
    cluster.submit(leader, statemachine::AcquireLock{.name = "l", .session = first});

    const auto result = cluster.submit(
        cluster.follower(),
        statemachine::AcquireLock{.name = "l", .session = 0, .wait = 500, .ttl = 60'000});

    const auto held = cluster.outcome<statemachine::LockHeld>(result);
    ASSERT_TRUE(held);
    EXPECT_EQ(held->holder, first);
    EXPECT_EQ(held->position, 1U);
    EXPECT_EQ(cluster.core(leader).machine().sessions().size(), 1U);
}

TEST(CoreLocks, SaysWhoHoldsTheLockWhenTheSessionThatWasMadeForTheWaitEnds) {
    Cluster cluster(3);
    const auto leader = cluster.leader();
    const auto first = cluster.open_session(leader, 60'000);
    const auto second = cluster.open_session(leader, 60'000);
    cluster.submit(leader, statemachine::AcquireLock{.name = "l", .session = first});
    cluster.core(leader).submit(
        7'000, {.command = statemachine::AcquireLock{.name = "l", .wait = 30'000, .ttl = 60'000},
                .timeout = 1s});
    cluster.run_for(200);
    ASSERT_FALSE(cluster.submitted.contains(7'000));
    const auto made = cluster.core(leader).machine().sessions().rbegin()->first;
    ASSERT_GT(made, second);

    cluster.submit(leader, statemachine::EndSession{made});

    ASSERT_TRUE(cluster.submitted.contains(7'000));
    const auto held = cluster.outcome<statemachine::LockHeld>(cluster.submitted.at(7'000));
    ASSERT_TRUE(held);
    EXPECT_EQ(held->holder, first);
}

// The earlier request is perhaps one whose client has gone: it must not wait for nobody.
TEST(CoreLocks, TellsWhoAskedBeforeThatTheSessionHasAskedAgain) {
    Cluster cluster(3);
    const auto leader = cluster.leader();
    const auto follower = cluster.follower();
    const auto first = cluster.open_session(leader, 60'000);
    const auto second = cluster.open_session(leader, 60'000);
    cluster.submit(leader, statemachine::AcquireLock{.name = "l", .session = first});
    statemachine::AcquireLock acquire{.name = "l", .session = second, .wait = 2'000};
    cluster.core(follower).submit(7'000, {.command = acquire, .timeout = 1s});
    cluster.run_for(500);
    EXPECT_EQ(cluster.core(follower).status().waiting, 1U);

    acquire.wait = 30'000;
    cluster.core(follower).submit(7'001, {.command = acquire, .timeout = 1s});
    cluster.run_for(200);
    cluster.core(leader).submit(7'002, {.command = acquire, .timeout = 1s});
    cluster.run_for(200);

    for (const std::uint64_t ticket : {7'000U, 7'001U}) {
        ASSERT_TRUE(cluster.submitted.contains(ticket)) << ticket;
        const auto held = cluster.outcome<statemachine::LockHeld>(cluster.submitted.at(ticket));
        ASSERT_TRUE(held);
        EXPECT_EQ(held->holder, first);
        EXPECT_EQ(held->position, 1U);
    }
    EXPECT_EQ(cluster.core(follower).status().waiting, 0U);
    EXPECT_EQ(cluster.core(leader).status().waiting, 1U);
    cluster.run_for(5'000);
    EXPECT_EQ(cluster.core(leader).machine().queue_length("l"), 1U) << "the place stays";

    cluster.submit(leader, statemachine::ReleaseLock{.name = "l", .session = first});
    cluster.run_for(100);
    ASSERT_TRUE(cluster.submitted.contains(7'002));
    EXPECT_TRUE(cluster.outcome<statemachine::LockGranted>(cluster.submitted.at(7'002)));
}

TEST(CoreLocks, TellsARepeatThatWhatItsFirstTryWasGrantedIsLost) {
    Cluster cluster(3);
    const auto leader = cluster.leader();
    const auto first = cluster.open_session(leader, 60'000);
    const auto second = cluster.open_session(leader, 60'000);
    const auto acquire = [&](std::uint16_t at, std::uint64_t ticket) {
        const statemachine::AcquireLock command{.name = "l", .session = first};
        cluster.core(at).submit(ticket, {.command = command,
                                         .idempotency = statemachine::IdempotencyKey{"k", 1},
                                         .timeout = 1s});
        cluster.run_for(200);
        return cluster.submitted.at(ticket);
    };
    ASSERT_TRUE(cluster.outcome<statemachine::LockGranted>(acquire(leader, 7'000)));
    EXPECT_TRUE(cluster.outcome<statemachine::LockGranted>(acquire(cluster.follower(), 7'001)));

    cluster.submit(leader, statemachine::EndSession{first});
    const auto next = cluster.outcome<statemachine::LockGranted>(
        cluster.submit(leader, statemachine::AcquireLock{.name = "l", .session = second}));
    ASSERT_TRUE(next);

    for (const auto member : {leader, cluster.follower()}) {
        const auto told = acquire(member, 7'010U + member);
        EXPECT_EQ(cluster.outcome<statemachine::StaleToken>(told),
                  statemachine::StaleToken{next->token});
        EXPECT_TRUE(std::get<core::Executed>(told).over);
    }
}

TEST(CoreLocks, TellsNoRepeatOfAWaitThatItHoldsWhatItsSessionGotOnOtherTerms) {
    using statemachine::AcquireLock;
    constexpr auto shared = statemachine::LockMode::shared;
    for (AcquireLock wait : {AcquireLock{}, AcquireLock{.mode = shared, .limit = 1}}) {
        Cluster cluster(1);
        const auto leader = cluster.leader();
        const auto own = cluster.open_session(leader, 60'000);
        const auto other = cluster.open_session(leader, 60'000);
        wait.name = "l";
        wait.session = own;
        wait.wait = 5'000;
        const auto wait_with_key = [&](std::uint64_t ticket) {
            cluster.core(leader).submit(ticket,
                                        {.command = wait,
                                         .idempotency = statemachine::IdempotencyKey{"k", 1},
                                         .timeout = 1s});
            cluster.run_for(100);
        };
        cluster.submit(leader, AcquireLock{.name = "l", .session = other});
        wait_with_key(7'000);
        cluster.submit(leader, wait, 100);
        cluster.submit(leader, statemachine::ReleaseLock{.name = "l", .session = own});
        cluster.submit(leader, statemachine::ReleaseLock{.name = "l", .session = other});
        ASSERT_TRUE(cluster.outcome<statemachine::LockGranted>(
            cluster.submit(leader, AcquireLock{.name = "l", .session = own, .mode = shared})));

        wait_with_key(7'001);

        EXPECT_TRUE(cluster.outcome<statemachine::StaleToken>(cluster.submitted.at(7'001)))
            << "limit " << wait.limit;
    }
}

// Its place went over to another request, and with it what became of the wait.
TEST(CoreLocks, TellsARepeatOfAWaitThatWasAskedForAgainThatItIsOne) {
    Cluster cluster(3);
    const auto leader = cluster.leader();
    const auto first = cluster.open_session(leader, 60'000);
    const auto second = cluster.open_session(leader, 60'000);
    cluster.submit(leader, statemachine::AcquireLock{.name = "l", .session = first});
    const auto acquire = [&](std::uint64_t ticket, const std::string& key, std::int64_t wait) {
        const statemachine::AcquireLock command{.name = "l", .session = second, .wait = wait};
        cluster.core(leader).submit(ticket, {.command = command,
                                             .idempotency = statemachine::IdempotencyKey{key, 1},
                                             .timeout = 1s});
        cluster.run_for(200);
    };
    acquire(7'000, "k", 30'000);
    acquire(7'001, "other", 500);
    cluster.run_for(1'000);
    ASSERT_TRUE(cluster.outcome<statemachine::LockHeld>(cluster.submitted.at(7'000)));
    EXPECT_FALSE(std::get<core::Executed>(cluster.submitted.at(7'000)).repeated);
    ASSERT_TRUE(cluster.outcome<statemachine::LockHeld>(cluster.submitted.at(7'001)));
    cluster.submit(leader, statemachine::ReleaseLock{.name = "l", .session = first});

    acquire(7'002, "k", 30'000);

    ASSERT_TRUE(cluster.submitted.contains(7'002));
    EXPECT_TRUE(cluster.outcome<statemachine::LockHeld>(cluster.submitted.at(7'002)));
    EXPECT_TRUE(std::get<core::Executed>(cluster.submitted.at(7'002)).repeated)
        << "the lock is free, and this key will never get it";
}

// It would be told nothing before the other request's time is up, or its own and a little more.
TEST(CoreLocks, TellsARepeatAtOnceThatItsWaitGoesOnAsAnotherRequests) {
    Cluster cluster(3);
    const auto leader = cluster.leader();
    const auto first = cluster.open_session(leader, 60'000);
    const auto second = cluster.open_session(leader, 60'000);
    cluster.submit(leader, statemachine::AcquireLock{.name = "l", .session = first});
    const auto acquire = [&](std::uint16_t at, std::uint64_t ticket, const std::string& key) {
        const statemachine::AcquireLock command{.name = "l", .session = second, .wait = 30'000};
        cluster.core(at).submit(ticket, {.command = command,
                                         .idempotency = statemachine::IdempotencyKey{key, 1},
                                         .timeout = 1s});
        cluster.run_for(200);
    };
    acquire(leader, 7'000, "k");
    acquire(leader, 7'001, "other");

    acquire(cluster.follower(), 7'002, "k");
    acquire(cluster.follower(), 7'003, "other");

    ASSERT_TRUE(cluster.submitted.contains(7'002));
    const auto held = cluster.outcome<statemachine::LockHeld>(cluster.submitted.at(7'002));
    ASSERT_TRUE(held);
    EXPECT_EQ(held->holder, first);
    EXPECT_EQ(held->position, 1U);
    EXPECT_TRUE(std::get<core::Executed>(cluster.submitted.at(7'002)).repeated);

    cluster.submit(leader, statemachine::ReleaseLock{.name = "l", .session = first});
    cluster.run_for(500);
    for (const std::uint64_t ticket : {7'001U, 7'003U}) {
        ASSERT_TRUE(cluster.submitted.contains(ticket)) << ticket;
        EXPECT_TRUE(cluster.outcome<statemachine::LockGranted>(cluster.submitted.at(ticket)));
    }
}

// Else a few clients whose connections break would shut the others out for as long as they asked.
TEST(CoreLocks, KeepsNoRoomForAWaitOfWhichNobodyIsToldAnyMore) {
    Cluster cluster(1);
    const auto leader = cluster.leader();
    const auto first = cluster.open_session(leader, 60'000);
    const auto second = cluster.open_session(leader, 60'000);
    cluster.submit(leader, statemachine::AcquireLock{.name = "l", .session = first});
    auto asker = std::make_shared<int>();
    cluster.core(leader).submit(
        7'001,
        {.command = statemachine::AcquireLock{.name = "l", .session = second, .wait = 50'000},
         .timeout = 1s,
         .asker = asker});
    cluster.run_for(200);
    EXPECT_EQ(cluster.core(leader).status().waiting, 1U);

    asker.reset();
    cluster.run_for(200);

    EXPECT_EQ(cluster.core(leader).status().waiting, 0U);
    EXPECT_TRUE(cluster.submitted.contains(7'001)) << "what it was asked with is let go of";
    EXPECT_EQ(cluster.core(leader).machine().queue_length("l"), 1U) << "the place stays";
}

TEST(CoreLocks, SendsOffNoAcquireWhoseClientLeftWhileThereWasNoLeader) {
    Cluster cluster(3);
    auto asker = std::make_shared<int>();
    cluster.core(1).submit(
        7'001, {.command = statemachine::AcquireLock{.name = "l", .wait = 50'000, .ttl = 60'000},
                .timeout = 1s,
                .asker = asker});

    asker.reset();
    cluster.leader();
    cluster.run_for(2'000);

    ASSERT_TRUE(cluster.submitted.contains(7'001));
    EXPECT_TRUE(std::holds_alternative<core::Failure>(cluster.submitted.at(7'001)));
    EXPECT_TRUE(cluster.outcome<statemachine::LockGranted>(
        cluster.submit(1, statemachine::AcquireLock{.name = "l", .ttl = 60'000})));
}

TEST(CoreLocks, AcceptsWaitsAgainAsSoonAsItHasALeader) {
    Cluster cluster(3);
    const auto follower = cluster.follower();
    const Core& core = cluster.core(follower);
    cluster.cut_off(follower);
    cluster.run_for(2 * Core::cut_off_ms);
    ASSERT_TRUE(core.is_cut_off());

    cluster.reconnect(follower);
    for (int step = 0; step < 500 && !core.serves(); ++step) cluster.run_for(10);

    ASSERT_TRUE(core.serves());
    EXPECT_FALSE(core.is_cut_off());
}

TEST(CoreLocks, SendsNoAcquireAgainWhoseClientHasLeft) {
    Cluster cluster(3);
    const auto follower = cluster.follower();
    cluster.run_for(200);
    cluster.cut_off(cluster.leader());
    auto asker = std::make_shared<int>();
    cluster.core(follower).submit(
        7'001, {.command = statemachine::AcquireLock{.name = "l", .wait = 50'000, .ttl = 60'000},
                .timeout = 1s,
                .asker = asker});
    cluster.settle();

    asker.reset();
    cluster.run_for(5'000);

    ASSERT_TRUE(cluster.submitted.contains(7'001));
    const auto* failure = std::get_if<core::Failure>(&cluster.submitted.at(7'001));
    ASSERT_NE(failure, nullptr);
    EXPECT_EQ(failure->kind, core::Failure::Kind::outcome_unknown);
    EXPECT_TRUE(cluster.outcome<statemachine::LockGranted>(
        cluster.submit(follower, statemachine::AcquireLock{.name = "l", .ttl = 60'000})));
}

TEST(CoreLocks, EndsAWaitInTimeHoweverManyWereOverBeforeIt) {
    Cluster cluster(1);
    const auto leader = cluster.leader();
    const auto first = cluster.open_session(leader, 60'000);
    const auto second = cluster.open_session(leader, 60'000);
    cluster.submit(leader, statemachine::AcquireLock{.name = "l", .session = first});
    for (int i = 0; i < 500; ++i) {
        cluster.core(leader).submit(
            8'000U + static_cast<unsigned>(i),
            {.command =
                 statemachine::AcquireLock{.name = "l", .session = second, .wait = 1'000 + i % 2},
             .timeout = 1s});
        cluster.core(leader).submit(
            9'000U + static_cast<unsigned>(i),
            {.command = statemachine::ReleaseLock{.name = "l", .session = second}, .timeout = 1s});
    }
    cluster.run_for(200);
    for (const std::uint64_t ticket : {8'000U, 8'499U}) {
        ASSERT_TRUE(cluster.submitted.contains(ticket)) << ticket;
        EXPECT_TRUE(cluster.outcome<statemachine::LockHeld>(cluster.submitted.at(ticket)));
    }
    const auto before = cluster.core(leader).status().proposals;

    cluster.run_for(2'000);

    EXPECT_EQ(cluster.core(leader).status().proposals, before) << "none of them is timed any more";
}

TEST(CoreLocks, GoesOnHandingOnWhatWasTooMuchForOneCommand) {
    Cluster cluster(3);
    const auto leader = cluster.leader();
    const auto writer = cluster.open_session(leader, 60'000);
    cluster.submit(leader, statemachine::AcquireLock{.name = "l", .session = writer});
    statemachine::AcquireLocks all{.session = 0, .locks = {}, .wait = 60'000};
    for (std::size_t i = 0; i < statemachine::locks_per_command_max; ++i) {
        const std::string name = i == 0 ? "l" : "l" + std::to_string(i);
        all.locks.push_back({name, statemachine::LockMode::shared, 0});
    }
    const auto readers = statemachine::Limits{}.grants_per_command / all.locks.size() + 1;
    for (std::uint64_t i = 0; i < readers; ++i) {
        all.session = cluster.open_session(leader, 60'000);
        cluster.core(leader).submit(7'000 + i, {.command = all, .timeout = 1s});
    }
    cluster.run_for(500);

    cluster.submit(leader, statemachine::ReleaseLock{.name = "l", .session = writer});
    cluster.run_for(100);

    for (std::uint64_t i = 0; i < readers; ++i) {
        ASSERT_TRUE(cluster.submitted.contains(7'000 + i)) << i;
        EXPECT_TRUE(cluster.outcome<statemachine::LockGranted>(cluster.submitted.at(7'000 + i)));
    }
    EXPECT_EQ(cluster.core(leader).machine().lock("l")->holder_count, readers);
}

TEST(CoreLocks, EndEachLockDelayWhenItsOwnHolderLapsedLongEnoughAgo) {
    Cluster cluster(3);
    const auto leader = cluster.leader();
    const auto open = [&](std::int64_t ttl, std::int64_t delay) {
        const auto opened = cluster.outcome<statemachine::SessionOpened>(cluster.submit(
            leader, statemachine::OpenSession{.name = "s", .ttl = ttl, .lock_delay = delay}));
        return opened ? opened->session : 0;
    };
    for (const auto session : {open(1'000, 5'000), open(4'000, 500)}) {
        cluster.submit(
            leader, statemachine::AcquireLock{
                        .name = "l", .session = session, .mode = statemachine::LockMode::shared});
    }
    const auto is_delayed = [&] {
        const auto lock = cluster.core(leader).machine().lock("l");
        return lock && lock->lock->delay > 0;
    };
    cluster.run_for(4'500);
    EXPECT_TRUE(is_delayed());
    cluster.run_for(2'000);
    EXPECT_FALSE(is_delayed()) << "the later and shorter delay began the longer one anew";
}

// A session may end by any command. What one command cannot free the leader goes on with.
TEST(CoreLocks, FreeAllThatASessionHadThatWentWithItsLastWait) {
    Cluster cluster(3);
    const auto leader = cluster.leader();
    const auto holder = cluster.open_session(leader, 60'000);
    cluster.submit(leader, statemachine::AcquireLock{.name = "l", .session = holder});
    const auto opened = cluster.outcome<statemachine::SessionOpened>(cluster.submit(
        leader, statemachine::OpenSession{.name = "s", .ttl = 60'000, .ends_with_locks = true}));
    ASSERT_TRUE(opened);
    for (int key = 0; key < 600; ++key) {
        auto ephemeral = put("e/" + std::to_string(key), "1");
        ephemeral.session = opened->session;
        cluster.submit(leader, ephemeral);
    }
    cluster.core(leader).submit(
        7'000,
        {.command =
             statemachine::AcquireLock{.name = "l", .session = opened->session, .wait = 30'000},
         .timeout = 1s});
    cluster.run_for(100);
    ASSERT_EQ(cluster.core(leader).machine().queue_length("l"), 1U);

    cluster.submit(leader, statemachine::ReleaseLock{.name = "l", .session = opened->session});
    cluster.run_for(500);

    EXPECT_EQ(cluster.core(leader).machine().session(opened->session), nullptr);
    EXPECT_EQ(cluster.core(leader).machine().key_count(), 0U);
}

}  // namespace
}  // namespace gavel::core
