#include "tests/unit/core/core_cluster.h"

#include "tests/support/alarms.h"

namespace gavel::core {
namespace {

using statemachine::DurationMs;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr DurationMs a_day = 86'400'000;
constexpr DurationMs a_decade = 3'650 * a_day;

CoreCluster at_level_one(const std::set<std::uint16_t>& old = {}) {
    CoreCluster cluster(3, {}, {}, old);
    cluster.marks = false;
    cluster.leader();
    return cluster;
}

bool is_repeated_at(CoreCluster& cluster, std::uint16_t member) {
    const auto result = cluster.submit(member, put("k", "v"), 2'000, {{"once", 1}});
    return std::get<core::Executed>(result.value()).repeated;
}

DurationMs time_error(CoreCluster& cluster, std::uint16_t member) {
    return std::abs(cluster.globals(member).time - cluster.true_time());
}

TEST(CoreLevels, UpgradesANewClusterUnlessAnInitialMemberIsOld) {
    CoreCluster all_new(3);
    CoreCluster mixed(3, {}, {}, {2});
    all_new.leader();
    all_new.run_for(50);
    mixed.run_for(5'000);
    for (std::uint16_t id = 1; id <= 3; ++id) {
        EXPECT_EQ(all_new.globals(id).level, statemachine::newest_level);
        EXPECT_EQ(mixed.core(id).mark_wanted(), 1U);
        EXPECT_THAT(mixed.core(id).status().alarms, IsEmpty());
    }
}

TEST(CoreLevels, DoesNotUpgradeByItselfIfAnOlderProgramTookPartInTheBootstrap) {
    for (const bool upgrades : {false, true}) {
        Core core({.self = {1}, .boot = 1, .upgrades_if_new = upgrades},
                  statemachine::Machine({}, 8, {{.id = 1, .name = "n1"}}), {}, {}, 1);
        core.tick({10}, 11);
        EXPECT_EQ(core.mark_wanted(), upgrades ? statemachine::newest_level : 1U);
    }
}

TEST(CoreLevels, ProposesTheUpgradeOnlyWhenAllHaveMarked) {
    CoreCluster cluster = at_level_one();
    const std::uint16_t last = cluster.follower();
    for (std::uint16_t id = 1; id <= 3; ++id) {
        if (id != last) cluster.core(id).on_marked(statemachine::newest_level);
    }
    cluster.run_for(4'000);
    EXPECT_EQ(cluster.globals(last).level, 1U);
    EXPECT_THAT(cluster.core(last).status().alarms,
                ElementsAre(has_alarm_code(AlarmCode::upgrade_incomplete)));

    cluster.core(last).on_marked(statemachine::newest_level);
    cluster.run_for(300);
    EXPECT_EQ(cluster.globals(last).level, statemachine::newest_level);
    EXPECT_THAT(cluster.core(last).status().alarms, IsEmpty());
}

TEST(CoreLevels, RefusesACommandThatTheLevelLacksBeforeItIsProposed) {
    CoreCluster cluster = at_level_one();
    const auto before = cluster.core(cluster.leader()).status().proposals;
    for (const auto member : {cluster.leader(), cluster.follower()}) {
        const auto result = cluster.submit(
            member, statemachine::ChangeMembers{1, {statemachine::SetAddress{1, "a:1"}}});
        EXPECT_EQ(std::get<core::Failure>(result.value()).kind, core::Failure::Kind::needs_level);
    }
    EXPECT_EQ(cluster.core(cluster.leader()).status().proposals, before);
}

TEST(CoreLevels, ComparesAQuietStateWithOlderProgramsWithinSeconds) {
    CoreCluster cluster = at_level_one({1, 2});
    EXPECT_EQ(cluster.core(3).status().compared, 0U);
    cluster.run_for(5'000);
    EXPECT_EQ(cluster.core(3).status().compared, HashBook::every_slots);
    const auto applied = cluster.globals(3).applied;
    cluster.run_for(5'000);
    EXPECT_EQ(cluster.globals(3).applied, applied);
}

TEST(CoreLevels, ComparesAQuietStateWhileAMemberIsSilent) {
    CoreCluster cluster(3, {}, {}, {1, 2});
    cluster.kill(1);
    cluster.run_for(8'000);
    EXPECT_EQ(cluster.core(3).status().compared, HashBook::every_slots);
}

TEST(CoreLevels, UsesAPeersClockAsSoonAsItConnects) {
    CoreCluster cluster = at_level_one();
    cluster.clock_errors[1] = a_decade;
    cluster.start(1);
    cluster.core(2).connected({1});
    cluster.core(3).connected({1});
    cluster.settle();
    EXPECT_LT(std::abs(cluster.core(1).time() - cluster.true_time()), 100);
}

TEST(CoreLevels, ComparesAQuietStateWithNewProgramsAtItsCurrentSlot) {
    CoreCluster cluster = at_level_one();
    cluster.run_for(5'000);
    EXPECT_EQ(cluster.core(3).status().compared, cluster.globals(3).applied);
    EXPECT_LT(cluster.globals(3).applied, 10U);
}

struct WrongClock : testing::TestWithParam<DurationMs> {};

TEST_P(WrongClock, OfALeaderRepeatsNoWriteAndIsNotLoggedAtEitherLevel) {
    for (const bool upgrades : {false, true}) {
        CoreCluster cluster(3);
        cluster.marks = upgrades;
        const std::uint16_t leader = cluster.leader();
        EXPECT_FALSE(is_repeated_at(cluster, leader));
        cluster.clock_errors[leader] = GetParam();
        cluster.run_for(3'000);
        ASSERT_EQ(cluster.globals(leader).level, upgrades ? statemachine::newest_level : 1U);
        EXPECT_TRUE(is_repeated_at(cluster, leader));
        EXPECT_LT(time_error(cluster, leader), 100);
    }
}

TEST_P(WrongClock, ThatJumpsAmongOldProgramsIsNotFollowed) {
    CoreCluster cluster = at_level_one({1, 2});
    cluster.core(3).hand_over(99, {.to = 3}, 1'000);
    cluster.run_for(500);
    ASSERT_EQ(cluster.leader(), 3);
    EXPECT_FALSE(is_repeated_at(cluster, 3));
    cluster.clock_errors[3] = GetParam();
    cluster.run_for(500);
    EXPECT_TRUE(is_repeated_at(cluster, 3));
    EXPECT_LT(time_error(cluster, 3), 100);
}

TEST_P(WrongClock, OfAllMembersRepeatsNoWriteAtLevelTwoAndLeavesNoTrace) {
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

TEST(CoreLevels, KeepsAdvancingALoggedTimeThatIsAheadAtLevelOne) {
    CoreCluster cluster(3);
    cluster.marks = false;
    cluster.clock_errors = {{1, a_decade}, {2, a_decade}, {3, a_decade}};
    const std::uint16_t leader = cluster.leader();
    const auto ahead = cluster.globals(leader).time;
    cluster.clock_errors.clear();
    cluster.run_for(10'000);
    cluster.submit(leader, put("k", "v"));
    EXPECT_GE(cluster.globals(leader).time - ahead, 5'000);
    EXPECT_LT(cluster.globals(leader).time - ahead, 6'000);
}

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
    machine.apply(1, {.command = statemachine::RaiseLevel{2, 1}});
    const paxos::Ballot earlier{.round = 9, .member = {2}};
    machine.apply(2, {.command = statemachine::PinMembers{}, .reading = {{earlier.number(), 1}}});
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
    CoreCluster cluster = at_level_one();
    const std::uint16_t leader = cluster.leader();
    cluster.cut_link = {leader, cluster.follower()};
    cluster.marks = true;
    cluster.run_for(2'500);
    EXPECT_EQ(cluster.leader(), leader);
    EXPECT_EQ(cluster.globals(leader).level, statemachine::newest_level);
}

TEST(CoreLevels, DoesNotLetTwoNewProgramsConfirmEachOtherWhileOneIsOld) {
    CoreCluster cluster(3, {}, {.compared_within_ms = 5'000}, {1});
    cluster.run_for(4'000);
    EXPECT_EQ(cluster.core(3).status().compared, 0U);
    cluster.run_for(4'000);
    EXPECT_EQ(cluster.core(3).status().compared, HashBook::every_slots);
}

TEST(CoreLevels, PutsNoMoreThanAWindowOfEmptyCommandsBeforeItsClients) {
    CoreCluster cluster(3, {}, {.compared_within_ms = 5'000}, {1, 2});
    const auto& machine = cluster.core(3).machine();
    cluster.run_for(4'000);

    std::uint64_t most_in_a_tick = 0;
    for (int tick = 0; tick < 400; ++tick) {
        const auto before = machine.applied();
        cluster.run_for(10);
        most_in_a_tick = std::max(most_in_a_tick, machine.applied() - before);
    }

    EXPECT_EQ(most_in_a_tick, machine.globals().alpha);
    EXPECT_EQ(cluster.core(3).status().compared, HashBook::every_slots);
}

TEST(CoreLevels, AddsNoEmptyCommandsWhileASlowLeaderHasSomeAndReplacesLostOnes) {
    CoreCluster cluster(3, {}, {.compared_within_ms = 5'000}, {1, 2});
    ASSERT_NE(cluster.leader(), 3);
    cluster.held_forwards = 0;

    cluster.run_for(12'000);
    EXPECT_EQ(cluster.held_forwards, cluster.globals(3).alpha);

    cluster.held_forwards.reset();
    cluster.run_for(6'000);
    EXPECT_EQ(cluster.core(3).status().compared, HashBook::every_slots);
}

TEST(CoreLevels, DoesNotRejectAClientBecauseOfLostEmptyCommands) {
    CoreCluster cluster(3, {}, {.submissions = 4, .compared_within_ms = 5'000}, {1, 2});
    ASSERT_NE(cluster.leader(), 3);
    cluster.held_forwards = 0;
    cluster.run_for(6'000);
    ASSERT_EQ(cluster.held_forwards, 4U);
    cluster.held_forwards.reset();

    const auto answer = cluster.submit(3, statemachine::PinMembers{});

    ASSERT_TRUE(answer);
    EXPECT_TRUE(std::holds_alternative<core::Executed>(*answer));
}

TEST(CoreLevels, RaisesAnAlarmAtLevelOneForAnImplausibleClock) {
    CoreCluster cluster = at_level_one({1, 2});
    cluster.clock_errors[3] = a_day;
    cluster.run_for(100);
    EXPECT_THAT(cluster.core(3).status().alarms,
                ElementsAre(has_alarm_code(AlarmCode::clock_ahead)));
    cluster.clock_errors.clear();
    cluster.run_for(100);
    EXPECT_THAT(cluster.core(3).status().alarms, IsEmpty());
}

TEST(CoreLevels, WaitsForTheFirstReportOfAMemberThatMayBeOld) {
    CoreCluster cluster(3, {}, {.compared_within_ms = 60'000}, {1});
    cluster.kill(1);
    cluster.run_for(4'900);
    EXPECT_EQ(cluster.core(3).status().compared, 0U);
    cluster.run_for(200);
    EXPECT_GT(cluster.core(3).status().compared, 0U);
}

TEST(CoreLevels, DoesNotTreatANewProgramAsOldBeforeItsFirstReport) {
    CoreCluster cluster(5, {}, {.compared_within_ms = 60'000}, {1});
    cluster.kill(2);
    cluster.run_for(3'000);
    const auto& machine = cluster.core(3).machine();
    ASSERT_GT(machine.applied(), 0U);

    cluster.core(3).receive({2}, proto::Standing{.state = {machine.applied(), machine.hash()}});

    EXPECT_EQ(cluster.core(3).status().compared, 0U);
}

TEST(CoreLevels, WritesNoEmptyCommandsForAMemberThatIsMerelySilent) {
    CoreCluster cluster(3);
    cluster.kill(1);
    cluster.run_for(8'000);
    EXPECT_LT(cluster.globals(3).applied, 10U);
}

TEST(CoreLevels, ComparesAgainWithAMemberThatWasRolledBack) {
    CoreCluster cluster = at_level_one();
    for (std::uint64_t i = 0; i < HashBook::every_slots; ++i) cluster.submit(3, put("k", "v"));
    cluster.run_for(3'000);
    ASSERT_GT(cluster.core(3).status().compared, HashBook::every_slots);
    cluster.kill(1);
    cluster.core(3).receive({1}, proto::MemberReport{.version = "0.1.0"});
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
