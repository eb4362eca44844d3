#include "core/policy/lifecycle.h"

#include <gmock/gmock.h>

#include <chrono>

#include "tests/support/alarms.h"

namespace gavel::core {
namespace {

class LifecycleTest : public testing::Test {
protected:
    using Phase = Lifecycle::Phase;
    using Wait = Lifecycle::Wait;
    static constexpr paxos::Tick started{5'000};

    Status status_of_member_1(Wait wait = Wait::none, bool is_initial_member = true) const {
        Status status{.member_id = 1,
                      .ready = true,
                      .members = {{.member = {.id = 1}}, {.member = {.id = 2}}}};
        lifecycle.add_startup_to(status, wait, is_initial_member);
        lifecycle.add_shutdown_to(status);
        return status;
    }

    Lifecycle lifecycle{started};
};

TEST_F(LifecycleTest, PassesFromABootstrapThroughAnInstallationToANewCore) {
    EXPECT_EQ(lifecycle.phase(), Phase::connecting);
    lifecycle.begin_agreement(started);
    EXPECT_EQ(lifecycle.phase(), Phase::agreeing);
    lifecycle.start_core();
    EXPECT_EQ(lifecycle.phase(), Phase::running);
    lifecycle.begin_install(started);
    EXPECT_EQ(lifecycle.phase(), Phase::installing);
    lifecycle.end_install();
    EXPECT_EQ(lifecycle.phase(), Phase::installed);
    lifecycle.start_core();
    EXPECT_EQ(lifecycle.phase(), Phase::running);
}

TEST_F(LifecycleTest, NeverTakesAStepOfTheShutdownBack) {
    lifecycle.announce_shutdown();
    EXPECT_FALSE(lifecycle.is_leaving());
    lifecycle.leave();
    lifecycle.announce_shutdown();
    EXPECT_TRUE(lifecycle.is_leaving());
    EXPECT_FALSE(lifecycle.is_stopping());
    lifecycle.stop();
    lifecycle.leave();
    EXPECT_EQ(lifecycle.shutdown(), Lifecycle::Shutdown::stopping);
    EXPECT_TRUE(lifecycle.is_leaving());
}

TEST_F(LifecycleTest, ReportsEachStepOfARemovalOnce) {
    EXPECT_TRUE(lifecycle.retire());
    EXPECT_FALSE(lifecycle.retire());
    EXPECT_FALSE(lifecycle.has_executed_last_slot());
    EXPECT_TRUE(lifecycle.execute_last_slot());
    EXPECT_FALSE(lifecycle.execute_last_slot());
    EXPECT_TRUE(lifecycle.is_retired());
}

TEST_F(LifecycleTest, DoesNotRetireAMemberThatIsLeaving) {
    lifecycle.leave();

    EXPECT_FALSE(lifecycle.retire());
    EXPECT_FALSE(lifecycle.is_retired());
}

TEST_F(LifecycleTest, WaitsForACoreThenForAStateThenForTheUpgrade) {
    EXPECT_EQ(lifecycle.wait({.has_state = true}), Wait::for_core);
    lifecycle.start_core();
    EXPECT_EQ(lifecycle.wait({.awaits_upgrade = true}), Wait::for_state);
    EXPECT_EQ(lifecycle.wait({.has_state = true, .awaits_upgrade = true}), Wait::for_upgrade);
    EXPECT_EQ(lifecycle.wait({.has_state = true}), Wait::none);
}

TEST_F(LifecycleTest, WaitsForNothingWhenItCannotWriteOrIsLeaving) {
    EXPECT_EQ(lifecycle.wait({.can_write = false}), Wait::none);
    lifecycle.announce_shutdown();
    EXPECT_EQ(lifecycle.wait({}), Wait::for_core);
    lifecycle.leave();
    EXPECT_EQ(lifecycle.wait({}), Wait::none);
}

TEST_F(LifecycleTest, QueuesRequestsOnlyForTheFirstSecondOfEachPhaseWithoutACore) {
    const auto queues_for_a_second_from = [this](paxos::Tick since) {
        return lifecycle.queues_request(Wait::for_core, since + 999) &&
               !lifecycle.queues_request(Wait::for_core, since + 1'000);
    };
    EXPECT_TRUE(queues_for_a_second_from(started));
    lifecycle.begin_agreement(started + 7'000);
    EXPECT_TRUE(queues_for_a_second_from(started + 7'000));
    lifecycle.start_core();
    EXPECT_TRUE(lifecycle.queues_request(Wait::for_state, started + 20'000));
    lifecycle.begin_install(started + 30'000);
    EXPECT_TRUE(queues_for_a_second_from(started + 30'000));
}

TEST_F(LifecycleTest, QueuesRequestsUntilTheUpgrade) {
    lifecycle.start_core();

    EXPECT_TRUE(lifecycle.queues_request(Wait::for_upgrade, started));
    EXPECT_FALSE(lifecycle.queues_request(Wait::none, started));
}

TEST_F(LifecycleTest, GivesAShutdownAsTheReasonOfARejectionBeforeTheDisk) {
    EXPECT_EQ(lifecycle.rejection(false).kind, Failure::Kind::no_leader);
    EXPECT_EQ(lifecycle.rejection(true).kind, Failure::Kind::overloaded);
    lifecycle.leave();
    EXPECT_EQ(lifecycle.rejection(true).kind, Failure::Kind::shutting_down);
}

TEST_F(LifecycleTest, ShowsABootstrapOnlyForAnInitialMemberThatIsNotLeaving) {
    EXPECT_TRUE(status_of_member_1().is_bootstrapping);
    EXPECT_FALSE(status_of_member_1(Wait::none, false).is_bootstrapping);
    lifecycle.leave();
    EXPECT_FALSE(status_of_member_1().is_bootstrapping);
    EXPECT_TRUE(status_of_member_1().is_stopping);
}

TEST_F(LifecycleTest, ShowsAnInstallationWithAnAlarm) {
    lifecycle.start_core();
    lifecycle.begin_install(started);

    const Status status = status_of_member_1();

    EXPECT_FALSE(status.ready || status.is_bootstrapping);
    EXPECT_THAT(status.alarms,
                testing::ElementsAre(has_alarm_code(AlarmCode::snapshot_installing)));
    EXPECT_TRUE(status.members[0].needs_snapshot);
    EXPECT_FALSE(status.members[1].needs_snapshot);
}

TEST_F(LifecycleTest, IsReadyOnlyWhileItRunsWithoutAWaitOrAShutdown) {
    EXPECT_FALSE(status_of_member_1().ready);
    lifecycle.start_core();
    EXPECT_TRUE(status_of_member_1().ready);
    EXPECT_FALSE(status_of_member_1(Wait::for_state).ready);
    EXPECT_FALSE(status_of_member_1(Wait::for_upgrade).ready);
    lifecycle.announce_shutdown();
    EXPECT_FALSE(status_of_member_1().ready);
}

TEST_F(LifecycleTest, KeepsTheCoresReasonAgainstReadiness) {
    lifecycle.start_core();
    lifecycle.announce_shutdown();
    Status status{.not_ready_reason = "of the core"};

    lifecycle.add_startup_to(status, Wait::for_state, true);
    lifecycle.add_shutdown_to(status);

    EXPECT_EQ(status.not_ready_reason, "of the core");
}

}  // namespace
}  // namespace gavel::core
