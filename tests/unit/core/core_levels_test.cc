#include "tests/unit/core/core_cluster.h"

#include "proto/levels.h"
#include "tests/support/alarms.h"

namespace gavel::core {
namespace {

using statemachine::DurationMs;
using testing::ElementsAre;
using testing::IsEmpty;

constexpr DurationMs a_day = 86'400'000;
constexpr DurationMs a_decade = 3'650 * a_day;

CoreCluster with_marks(statemachine::FormatLevel marked, const std::set<std::uint16_t>& old = {}) {
    return CoreCluster(3, {}, {}, old, {}, statemachine::newest_level, marked);
}

CoreCluster before_the_upgrade(const std::set<std::uint16_t>& old = {}) {
    CoreCluster cluster = with_marks(previous_level, old);
    cluster.marks = false;
    cluster.leader();
    cluster.run_for(50);
    return cluster;
}

bool is_repeated_at(CoreCluster& cluster, std::uint16_t member) {
    const auto result = cluster.submit(member, put("k", "v"), 2'000, {{"once", 1}});
    return std::get<core::Executed>(result.value()).repeated;
}

DurationMs time_error(CoreCluster& cluster, std::uint16_t member) {
    return std::abs(cluster.globals(member).time - cluster.true_time());
}

TEST(CoreLevels, RaisesANewClusterToTheNewestLevelInOneStep) {
    CoreCluster cluster(3);
    while (cluster.core(1).awaits_upgrade()) cluster.run_for(10);

    EXPECT_EQ(cluster.globals(1).level, statemachine::newest_level);
}

TEST(CoreLevels, RaisesAnOldStateToTheOldestServedLevelWithAnOrdinaryQuorumAndNoFurther) {
    CoreCluster cluster = with_marks(statemachine::oldest_served_level);
    cluster.kill(3);
    ASSERT_TRUE(cluster.core(1).awaits_upgrade());

    cluster.run_for(5'000);

    for (std::uint16_t id = 1; id <= 2; ++id) {
        EXPECT_FALSE(cluster.core(id).awaits_upgrade());
        EXPECT_EQ(cluster.globals(id).level, statemachine::oldest_served_level);
        EXPECT_EQ(cluster.core(id).mark_wanted(), statemachine::oldest_served_level);
    }
}

TEST(CoreLevels, RaisesAnOldStateOnceItsPendingMembershipChangeHasTakenEffect) {
    statemachine::Machine machine({}, 8, {{.id = 1, .name = "n1"}});
    const statemachine::AddMember learner{.name = "n2", .peer_address = "n2:7500"};
    machine.apply(Slot{1}, {.command = statemachine::ChangeMembers{1, {learner}}});
    ASSERT_EQ(machine.globals().epochs.size(), 2U);
    CoreCluster cluster(1);
    cluster.start(1, std::move(machine));

    cluster.run_for(5'000);

    EXPECT_EQ(cluster.globals(1).level, statemachine::oldest_served_level);
}

TEST(CoreLevels, ProposesTheUpgradeOnlyWhenAllHaveMarked) {
    CoreCluster cluster = before_the_upgrade();
    const std::uint16_t last = cluster.follower();
    for (std::uint16_t id = 1; id <= 3; ++id) {
        if (id != last) cluster.core(id).on_marked(statemachine::newest_level);
    }
    cluster.run_for(4'000);
    EXPECT_EQ(cluster.globals(last).level, previous_level);
    EXPECT_THAT(cluster.core(last).status().alarms,
                ElementsAre(has_alarm_code(AlarmCode::upgrade_incomplete)));

    cluster.core(last).on_marked(statemachine::newest_level);
    cluster.run_for(300);
    EXPECT_EQ(cluster.globals(last).level, statemachine::newest_level);
    EXPECT_THAT(cluster.core(last).status().alarms, IsEmpty());
}

TEST(CoreLevels, RefusesACommandThatTheLevelLacksBeforeItIsProposed) {
    CoreCluster cluster = before_the_upgrade();
    const auto before = cluster.core(cluster.leader()).status().proposals;
    for (const auto member : {cluster.leader(), cluster.follower()}) {
        const auto result = cluster.submit(member, statemachine::ResumeLocks{});
        EXPECT_EQ(std::get<core::Failure>(result.value()).kind, core::Failure::Kind::needs_level);
    }
    EXPECT_EQ(cluster.core(cluster.leader()).status().proposals, before);
}

TEST(CoreLevels, UsesAPeersClockAsSoonAsItConnects) {
    CoreCluster cluster = before_the_upgrade();
    cluster.clock_errors[1] = a_decade;
    cluster.start(1);
    cluster.core(2).connected({1});
    cluster.core(3).connected({1});
    cluster.settle();
    EXPECT_LT(std::abs(cluster.core(1).time() - cluster.true_time()), 100);
}

TEST(CoreLevels, ComparesAQuietStateWithOlderProgramsAtItsCurrentSlot) {
    CoreCluster cluster = before_the_upgrade({1, 2});
    cluster.run_for(5'000);
    EXPECT_EQ(cluster.core(3).status().compared, cluster.globals(3).slot.number);
    EXPECT_LT(cluster.globals(3).slot.number, 10U);
}

struct WrongClock : testing::TestWithParam<DurationMs> {};

TEST_P(WrongClock, OfALeaderRepeatsNoWriteAndIsNotLogged) {
    CoreCluster cluster(3);
    const std::uint16_t leader = cluster.leader();
    EXPECT_FALSE(is_repeated_at(cluster, leader));
    cluster.clock_errors[leader] = GetParam();
    cluster.run_for(3'000);
    EXPECT_TRUE(is_repeated_at(cluster, leader));
    EXPECT_LT(time_error(cluster, leader), 100);
}

TEST_P(WrongClock, OfAllMembersRepeatsNoWriteAndLeavesNoTrace) {
    CoreCluster cluster(3);
    const std::uint16_t leader = cluster.leader();
    cluster.run_for(100);
    EXPECT_FALSE(is_repeated_at(cluster, leader));
    for (const DurationMs error : {GetParam(), DurationMs{0}}) {
        cluster.clock_errors = {{1, error}, {2, error}, {3, error}};
        cluster.run_for(1'500);
        EXPECT_TRUE(is_repeated_at(cluster, leader));
    }
    EXPECT_LT(time_error(cluster, leader), 100);
}

INSTANTIATE_TEST_SUITE_P(ByADayOrADecade, WrongClock,
                         testing::Values(a_day, -a_day, a_decade, -a_decade));

TEST(CoreLevels, AgesByWhatALeaderMeasuredAndGivesTheNextOneTheRestOfALockDelay) {
    CoreCluster cluster(3);
    const std::uint16_t first = cluster.leader();
    const std::uint16_t other = cluster.follower();
    const auto session = cluster.outcome<statemachine::SessionOpened>(
        cluster.submit(first, statemachine::OpenSession{.ttl = 100, .lock_delay = 20'000}));
    cluster.submit(first,
                   statemachine::AcquireLock{.name = "l", .session = session.value().session});
    cluster.run_for(15'000);
    cluster.submit(first, put("k", "v"));
    cluster.kill(first);

    cluster.run_for(4'500);
    EXPECT_EQ(cluster.core(other).machine().delayed_locks().size(), 1U);
    cluster.run_for(3'000);
    EXPECT_THAT(cluster.core(other).machine().delayed_locks(), IsEmpty());
}

TEST(CoreLevels, AgesUnderALeaderThatNeverSawItsPredecessorsBallot) {
    statemachine::Machine machine({}, 8, {{.id = 1, .name = "n1"}});
    machine.apply(Slot{1}, {.command = statemachine::RaiseLevel{2, 1}});
    const paxos::Ballot earlier{.round = 9, .member = {2}};
    machine.apply(Slot{2},
                  {.command = statemachine::PinMembers{}, .reading = {{earlier.number(), 1}}});
    CoreCluster cluster(1);
    cluster.start(1, std::move(machine));
    cluster.leader();
    cluster.run_for(100);
    const auto before = cluster.globals(1).elapsed;

    cluster.run_for(3'000);
    cluster.submit(1, put("k", "v"));

    EXPECT_GE(cluster.globals(1).elapsed - before, 3'000);
}

TEST(CoreLevels, UpgradesAlthoughTheLeaderCannotReachOneMember) {
    CoreCluster cluster = before_the_upgrade();
    const std::uint16_t leader = cluster.leader();
    cluster.cut_link = {leader, cluster.follower()};
    cluster.marks = true;
    cluster.core(leader).begin_upgrade();
    cluster.run_for(2'500);
    EXPECT_EQ(cluster.leader(), leader);
    EXPECT_EQ(cluster.globals(leader).level, statemachine::newest_level);
}

TEST(CoreLevels, DoesNotLetTwoNewProgramsConfirmEachOtherWhileOneIsOld) {
    CoreCluster cluster(3, {}, {}, {1});
    cluster.kill(1);
    for (int second = 0; second < 8; ++second) {
        const std::string version = proto::with_levels("0.3.0", previous_level);
        cluster.core(3).receive({1}, proto::MemberReport{.version = version});
        cluster.run_for(1'000);
    }
    EXPECT_EQ(cluster.core(3).status().compared, 0U);
}

TEST(CoreLevels, WaitsForTheFirstReportOfAMemberThatMayBeOld) {
    CoreCluster cluster(3, {}, {}, {1});
    cluster.kill(1);
    cluster.run_for(4'900);
    EXPECT_EQ(cluster.core(3).status().compared, 0U);
    cluster.run_for(200);
    EXPECT_GT(cluster.core(3).status().compared, 0U);
}

TEST(CoreLevels, DoesNotTreatANewProgramAsOldBeforeItsFirstReport) {
    CoreCluster cluster(5, {}, {}, {1});
    cluster.kill(1);
    cluster.kill(2);
    cluster.run_for(3'000);
    const auto& machine = cluster.core(3).machine();
    ASSERT_GT(machine.revision(), 0U);

    cluster.core(3).receive({2}, proto::Standing{.state = {machine.revision(), machine.hash()}});

    EXPECT_EQ(cluster.core(3).status().compared, 0U);
}

TEST(CoreLevels, ComparesAgainWithAMemberThatWasRolledBack) {
    CoreCluster cluster = before_the_upgrade();
    for (std::uint64_t i = 0; i < HashBook::every_slots; ++i) cluster.submit(3, put("k", "v"));
    cluster.run_for(3'000);
    ASSERT_GT(cluster.core(3).status().compared, HashBook::every_slots);
    cluster.kill(1);
    cluster.core(3).receive(
        {1}, proto::MemberReport{.version = proto::with_levels("0.3.0", previous_level)});
    cluster.run_for(1'500);
    EXPECT_EQ(cluster.core(3).status().compared, 0U);
}

TEST(CoreLevels, TimestampsALeadersStartOnlyIfTheClocksAgree) {
    for (const DurationMs error : {DurationMs{0}, -a_day}) {
        CoreCluster cluster(2);
        const std::uint16_t next = cluster.follower();
        cluster.clock_errors[next] = error;
        cluster.run_for(3'000);
        const auto latest = cluster.globals(next).time;

        cluster.core(next).hand_over(99, {.to = next}, 1'000);
        cluster.run_for(500);

        ASSERT_EQ(cluster.leader(), next);
        EXPECT_EQ(cluster.globals(next).time == latest, error != 0);
        cluster.submit(next, put("k", "v"));
        EXPECT_LT(time_error(cluster, next), 100);
    }
}

}  // namespace
}  // namespace gavel::core
