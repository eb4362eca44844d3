#include "core/lock_line.h"

#include <gmock/gmock.h>

#include <memory>

#include "tests/unit/core/core_cluster.h"

namespace gavel::core {
namespace {

using namespace std::chrono_literals;

// One holds the lock and 63 wait. The line lets one wait go at a time, and holds two more.
class CrowdedLock : public testing::Test {
protected:
    CrowdedLock() {
        cluster.leader();
        for (int i = 0; i < 70; ++i) sessions.push_back(cluster.open_session(1, 60'000));
        for (std::size_t i = 0; i < 64; ++i) {
            ask(i);
            cluster.settle();
        }
    }

    std::uint64_t send(statemachine::Command command) {
        core.submit(++ticket, {.command = std::move(command), .timeout = 10s, .asker = client});
        return ticket;
    }
    std::uint64_t ask(std::size_t who) {
        return send(
            statemachine::AcquireLock{.name = "a", .session = sessions[who], .wait = 9'000});
    }
    std::uint64_t leave(std::size_t who) {
        return send(statemachine::ReleaseLock{.name = "a", .session = sessions[who]});
    }
    std::uint64_t position(std::size_t who) { return core.machine().position("a", sessions[who]); }

    CoreCluster cluster{1, {}, {.lock_line = {.under_way = 1, .waiting = 2}}};
    Core& core = cluster.core(1);
    std::vector<statemachine::SessionId> sessions{};
    std::shared_ptr<int> client = std::make_shared<int>();
    std::uint64_t ticket = 1'000;
};

TEST_F(CrowdedLock, IsOvertakenByOtherLocksAndHeldUpByNoLargeWrite) {
    for (int i = 0; i < 20; ++i) send(put("large", std::string(1U << 20U, 'v')));
    ask(64);
    ask(65);
    const auto other = send(statemachine::AcquireLock{.name = "b", .session = sessions[69]});

    cluster.settle();

    EXPECT_EQ(position(65), 65U);
    EXPECT_LT(core.machine().key("large")->version, 20U);
    EXPECT_LT(std::get<api::Executed>(cluster.submitted.at(other)).revision,
              core.machine().place("a", sessions[65]));
}

TEST_F(CrowdedLock, LetsNoLeaveOvertakeItsWait) {
    ask(64);
    ask(65);
    const auto left = leave(65);

    cluster.settle();

    EXPECT_TRUE(cluster.outcome<statemachine::LeftQueue>(cluster.submitted.at(left)));
    EXPECT_EQ(position(65), 0U);
}

TEST_F(CrowdedLock, RefusesWaitsBeyondTheLineButNoRelease) {
    for (std::size_t who = 64; who < 67; ++who) ask(who);
    const auto beyond = ask(67);
    const auto left = leave(66);

    cluster.settle();

    EXPECT_EQ(std::get<api::Failure>(cluster.submitted.at(beyond)).kind,
              api::Failure::Kind::overloaded);
    EXPECT_TRUE(cluster.outcome<statemachine::LeftQueue>(cluster.submitted.at(left)));
}

TEST_F(CrowdedLock, LetsItsHolderAndWhoAsksAgainPassTheNewcomers) {
    for (std::size_t who = 64; who < 67; ++who) ask(who);
    ask(5);
    const auto released = leave(0);

    cluster.settle();

    const auto& state = core.machine();
    EXPECT_LT(std::get<api::Executed>(cluster.submitted.at(released)).revision,
              state.place("a", sessions[65]));
    EXPECT_GT(state.attempt("a", sessions[5]), state.place("a", sessions[64]));
    EXPECT_LT(state.attempt("a", sessions[5]), state.place("a", sessions[66]));
}

TEST_F(CrowdedLock, TellsItsHolderAheadOfNewcomers) {
    for (std::size_t who = 64; who < 67; ++who) ask(who);
    const auto repeated = ask(0);

    cluster.settle();

    EXPECT_TRUE(cluster.outcome<statemachine::LockGranted>(cluster.submitted.at(repeated)));
}

TEST_F(CrowdedLock, KeepsTheOrderOnAnotherLockThatIsAskedForWithIt) {
    ask(64);
    send(statemachine::AcquireLocks{
        .session = sessions[65], .locks = {{.name = "a"}, {.name = "b"}}, .wait = 9'000});
    send(statemachine::AcquireLock{.name = "b", .session = sessions[66], .wait = 9'000});

    cluster.settle();

    EXPECT_EQ(core.machine().position("b", sessions[66]), 2U);
}

TEST_F(CrowdedLock, TakesTurnsWithAnother) {
    const auto ask_for_b = [&](std::size_t who) {
        send(statemachine::AcquireLock{.name = "b", .session = sessions[who], .wait = 9'000});
    };
    for (std::size_t who = 0; who < 64; ++who) ask_for_b(who);
    cluster.settle();
    for (std::size_t who = 64; who < 67; ++who) ask(who);
    ask_for_b(69);

    cluster.settle();

    EXPECT_EQ(core.machine().position("b", sessions[69]), 64U);
    EXPECT_LT(core.machine().place("b", sessions[69]), core.machine().place("a", sessions[65]));
}

TEST_F(CrowdedLock, GivesNoPlaceToAWaitThatWasGivenUpInTheLine) {
    ask(64);
    ask(65);

    client.reset();
    core.tick(Tick{5'000}, 0);
    cluster.settle();

    EXPECT_EQ(position(64), 64U);
    EXPECT_EQ(position(65), 0U);
}

}  // namespace
}  // namespace gavel::core
