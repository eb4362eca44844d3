#include <gmock/gmock.h>

#include <memory>

#include "core/requests/admission_queue.h"
#include "tests/unit/core/core_cluster.h"

namespace gavel::core {
namespace {

using namespace std::chrono_literals;

// One session holds the lock and 63 wait. The queue admits one wait at a time and holds two more.
class ContendedLock : public testing::Test {
protected:
    ContendedLock() {
        cluster.leader();
        for (int i = 0; i < 70; ++i) sessions.push_back(cluster.open_session(1, 60'000));
        for (std::size_t i = 0; i < 64; ++i) {
            acquire_a(i);
            cluster.settle();
        }
    }

    std::uint64_t send(statemachine::Command command) {
        core.submit(++ticket, {.command = std::move(command), .timeout = 10s, .asker = client});
        return ticket;
    }
    std::uint64_t acquire_a(std::size_t index) {
        return send(
            statemachine::AcquireLock{.name = "a", .session = sessions[index], .wait = 9'000});
    }
    std::uint64_t leave(std::size_t index) {
        return send(statemachine::ReleaseLock{.name = "a", .session = sessions[index]});
    }
    // Requests that lock and one other.
    std::uint64_t acquire_two(std::size_t index, const std::string& name,
                              std::size_t metadata_bytes) {
        return send(statemachine::AcquireLocks{.session = sessions[index],
                                               .locks = {{name}, {std::to_string(ticket)}},
                                               .details = {std::string(metadata_bytes, '1')},
                                               .wait = 9'000});
    }
    std::uint64_t position(std::size_t index) {
        return core.machine().position("a", sessions[index]);
    }

    CoreCluster cluster{1, {}, {.lock_admission = {.in_flight = 1, .waiting = 2}}};
    Core& core = cluster.core(1);
    std::vector<statemachine::SessionId> sessions{};
    std::shared_ptr<int> client = std::make_shared<int>();
    std::uint64_t ticket = 1'000;
};

TEST_F(ContendedLock, IsOvertakenByOtherLocksAndNotDelayedByLargeWrites) {
    for (int i = 0; i < 20; ++i) send(put("large", std::string(1U << 20U, 'v')));
    acquire_a(64);
    acquire_a(65);
    const auto other = send(statemachine::AcquireLock{.name = "b", .session = sessions[69]});

    cluster.settle();

    EXPECT_EQ(position(65), 65U);
    EXPECT_LT(core.machine().key("large")->version, 20U);
    EXPECT_LT(std::get<core::Executed>(cluster.submitted.at(other)).revision,
              core.machine().place("a", sessions[65]));
}

// The request is small, but each of its locks stores the metadata.
TEST_F(ContendedLock, IsNotNeededForAnAcquireWithMuchMetadataToWait) {
    for (int i = 0; i < 8; ++i) send(put("large", std::string(1U << 20U, 'v')));
    const auto bulky = acquire_two(69, "b", 4'096);
    const auto cheap = acquire_two(69, "c", 4'000);

    cluster.settle();
    cluster.run_for(1'000);

    EXPECT_LT(std::get<core::Executed>(cluster.submitted.at(cheap)).revision,
              std::get<core::Executed>(cluster.submitted.at(bulky)).revision);
}

TEST_F(ContendedLock, CountsWaitsWithMuchMetadataAsContention) {
    for (std::size_t index = 0; index < sessions.size(); ++index) acquire_two(index, "b", 4'096);
    const auto beyond_the_limit = ticket - 2;

    cluster.settle();

    EXPECT_EQ(std::get<core::Failure>(cluster.submitted.at(beyond_the_limit)).kind,
              core::Failure::Kind::overloaded);
}

// The state does not show "b" until the whole burst has arrived.
TEST_F(ContendedLock, IsDetectedWhileItsWaitsAreInFlight) {
    for (const auto session : sessions) {
        send(statemachine::AcquireLock{.name = "b", .session = session, .wait = 9'000});
    }
    const auto beyond_the_limit = ticket - 2;

    cluster.settle();

    EXPECT_EQ(core.machine().position("b", sessions[66]), 66U);
    EXPECT_EQ(std::get<core::Failure>(cluster.submitted.at(beyond_the_limit)).kind,
              core::Failure::Kind::overloaded);
}

TEST_F(ContendedLock, IsNotAssumedAfterSequentialWaits) {
    const auto take = [this](std::size_t index) {
        return send(
            statemachine::AcquireLock{.name = "b", .session = sessions[index], .wait = 9'000});
    };
    for (int i = 0; i < 100; ++i) {
        take(0);
        cluster.settle();
    }

    for (std::size_t index = 1; index <= 10; ++index) take(index);
    cluster.settle();

    EXPECT_EQ(core.machine().position("b", sessions[10]), 10U);
}

TEST_F(ContendedLock, LetsNoLeaveOvertakeItsWait) {
    acquire_a(64);
    acquire_a(65);
    const auto left = leave(65);

    cluster.settle();

    EXPECT_TRUE(cluster.outcome<statemachine::LeftQueue>(cluster.submitted.at(left)));
    EXPECT_EQ(position(65), 0U);
}

TEST_F(ContendedLock, RejectsWaitsBeyondTheLimitButNoRelease) {
    for (std::size_t index = 64; index < 67; ++index) acquire_a(index);
    const auto beyond = acquire_a(67);
    const auto left = leave(66);

    cluster.settle();

    EXPECT_EQ(std::get<core::Failure>(cluster.submitted.at(beyond)).kind,
              core::Failure::Kind::overloaded);
    EXPECT_TRUE(cluster.outcome<statemachine::LeftQueue>(cluster.submitted.at(left)));
}

TEST(DefaultLockAdmissionQueue, HoldsTenThousandClientsThatRequestOneLockAtOnce) {
    LockAdmissionQueue queue({});

    for (std::uint64_t ticket = 1; ticket <= 10'000; ++ticket) {
        const statemachine::AcquireLock acquire{.name = "a", .wait = 9'000, .ttl = 15'000};
        ASSERT_THAT(queue.hold({{"a"}}, 1, {ticket, {.command = acquire}}), testing::IsEmpty());
    }
}

TEST_F(ContendedLock, LetsItsHolderAndRetriesOvertakeNewWaits) {
    for (std::size_t index = 64; index < 67; ++index) acquire_a(index);
    acquire_a(5);
    const auto released = leave(0);

    cluster.settle();

    const auto& state = core.machine();
    EXPECT_LT(std::get<core::Executed>(cluster.submitted.at(released)).revision,
              state.place("a", sessions[65]));
    EXPECT_GT(state.attempt("a", sessions[5]), state.place("a", sessions[64]));
    EXPECT_LT(state.attempt("a", sessions[5]), state.place("a", sessions[66]));
}

TEST_F(ContendedLock, RespondsToItsHolderAheadOfNewWaits) {
    for (std::size_t index = 64; index < 67; ++index) acquire_a(index);
    const auto repeated = acquire_a(0);

    cluster.settle();

    EXPECT_TRUE(cluster.outcome<statemachine::LockGranted>(cluster.submitted.at(repeated)));
}

TEST_F(ContendedLock, KeepsTheOrderOnAnotherLockThatIsRequestedWithIt) {
    acquire_a(64);
    send(statemachine::AcquireLocks{
        .session = sessions[65], .locks = {{.name = "a"}, {.name = "b"}}, .wait = 9'000});
    send(statemachine::AcquireLock{.name = "b", .session = sessions[66], .wait = 9'000});

    cluster.settle();

    EXPECT_EQ(core.machine().position("b", sessions[66]), 2U);
}

TEST_F(ContendedLock, TakesTurnsWithAnother) {
    const auto acquire_b = [&](std::size_t index) {
        send(statemachine::AcquireLock{.name = "b", .session = sessions[index], .wait = 9'000});
    };
    for (std::size_t index = 0; index < 64; ++index) acquire_b(index);
    cluster.settle();
    for (std::size_t index = 64; index < 67; ++index) acquire_a(index);
    acquire_b(69);

    cluster.settle();

    EXPECT_EQ(core.machine().position("b", sessions[69]), 64U);
    EXPECT_LT(core.machine().place("b", sessions[69]), core.machine().place("a", sessions[65]));
}

TEST_F(ContendedLock, GivesNoPlaceToAWaitThatWasAbandonedBeforeAdmission) {
    acquire_a(64);
    acquire_a(65);

    client.reset();
    core.tick(Tick{5'000}, 0);
    cluster.settle();

    EXPECT_EQ(position(64), 64U);
    EXPECT_EQ(position(65), 0U);
}

statemachine::Command wait_for(const std::string& lock, statemachine::SessionId session) {
    return statemachine::AcquireLock{.name = lock, .session = session, .wait = 9'000};
}

// The queue admits one command at a time, and one is in flight. The state is empty.
class BusyLockQueue : public testing::Test {
protected:
    BusyLockQueue() {
        for (std::uint64_t i = 0; i < 64; ++i) {
            queue.record_bypass(100 + i, wait_for("a", 100 + i));
            queue.record_bypass(200 + i, wait_for("b", 100 + i));
        }
        hold(99, wait_for("a", 99));
        queue.admit_next({});
    }

    void hold(std::uint64_t ticket, statemachine::Command command, std::uint64_t cost = 1) {
        auto lanes = queue.lanes_for(command, state);
        ASSERT_FALSE(lanes.empty());
        queue.hold(std::move(lanes), cost,
                   {ticket, {.command = std::move(command), .timeout = 10s}});
    }
    std::vector<std::uint64_t> admit_all() {
        std::vector<std::uint64_t> tickets;
        queue.on_done(99);
        while (const auto next = queue.admit_next({}))
            queue.on_done(tickets.emplace_back(next->ticket));
        return tickets;
    }

    statemachine::Machine state{{}, 1, {{.id = 1, .name = "n1", .peer_address = "h:1"}}};
    LockAdmissionQueue queue{{.in_flight = 1}};
};

TEST_F(BusyLockQueue, DoesNotLetAnAcquireOfSeveralLocksOvertakeInAnyLane) {
    for (std::uint64_t ticket = 1; ticket <= 3; ++ticket) hold(ticket, wait_for("b", ticket));
    hold(4, statemachine::AcquireLocks{
                .session = 4, .locks = {{.name = "a"}, {.name = "b"}}, .wait = 1});
    hold(5, wait_for("b", 5));

    EXPECT_THAT(admit_all(), testing::ElementsAre(1, 2, 3, 4, 5));
}

TEST_F(BusyLockQueue, KeepsTheOrderOfASessionThatGotItsPlaceMeanwhile) {
    for (std::uint64_t ticket = 7; ticket <= 8; ++ticket) hold(ticket, wait_for("a", ticket));
    hold(1, wait_for("a", 1));
    state.apply(Slot{1},
                {.request = {1, 1, 1}, .command = statemachine::OpenSession{.ttl = 9'000}});
    state.apply(Slot{2}, {.request = {1, 1, 2}, .command = wait_for("a", 1)});
    ASSERT_NE(state.holder("a", 1), nullptr);
    hold(2, wait_for("a", 1));

    EXPECT_THAT(admit_all(), testing::ElementsAre(7, 8, 1, 2));
}

TEST_F(BusyLockQueue, AdmitsAReleaseWhenItsWaitExpiresWhateverOtherLanesHold) {
    hold(1, wait_for("a", 1));
    hold(2, statemachine::ReleaseLock{.name = "a", .session = 1}, 0);
    queue.hold({{"b"}}, 1, {3, {.command = wait_for("b", 3), .timeout = 1h}});

    EXPECT_THAT(queue.expire({5'000}, false), testing::ElementsAre(1));
    EXPECT_EQ(queue.admit_next({5'000}).value_or(AdmissionQueue::Held{}).ticket, 2U);
}

}  // namespace
}  // namespace gavel::core
