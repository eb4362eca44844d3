#include "core/membership/format_upgrade.h"

#include <gmock/gmock.h>

#include "tests/support/alarms.h"

namespace gavel::core {
namespace {

class FormatUpgradeTest : public testing::Test {
protected:
    // Member 1, after the other one has reported.
    FormatUpgrade after_a_report(bool is_fresh, statemachine::FormatLevel newest,
                                 bool at_the_beginning, paxos::Tick at = {}) {
        FormatUpgrade upgrade({.self = {1}, .newest = 2, .marked = 1, .is_fresh = is_fresh}, {});
        upgrade.on_report({2}, newest, at_the_beginning);
        upgrade.tick(at, globals);
        return upgrade;
    }

    statemachine::Globals globals{.epochs = {{.number = 1, .members = {{.id = 1}, {.id = 2}}}},
                                  .next_member = 3};
};

TEST_F(FormatUpgradeTest, BeginsByItselfOnlyAtAFounding) {
    EXPECT_EQ(after_a_report(true, 2, true).wanted(), 2U);
    EXPECT_EQ(after_a_report(false, 2, true).wanted(), 1U);
    EXPECT_EQ(after_a_report(true, 2, false).wanted(), 1U);
    EXPECT_EQ(after_a_report(true, 2, true, {FormatUpgrade::bootstrap_ms}).wanted(), 1U);
}

TEST_F(FormatUpgradeTest, DoesNotBeginWhenAnOldFounderIsUpgradedAtOnce) {
    FormatUpgrade upgrade = after_a_report(true, 1, true);
    upgrade.on_report({2}, 2, true);
    upgrade.tick({1}, globals);
    EXPECT_EQ(upgrade.wanted(), 1U);
}

TEST_F(FormatUpgradeTest, IsAwaitedAtAFoundingForAMomentAtMost) {
    EXPECT_FALSE(after_a_report(true, 1, true).is_awaited({}, globals));
    EXPECT_FALSE(after_a_report(false, 2, true).is_awaited({}, globals));
    FormatUpgrade upgrade = after_a_report(true, 2, true);
    globals.leader_start = 1;
    upgrade.tick({2'000}, globals);
    EXPECT_TRUE(upgrade.is_awaited({2'000 + FormatUpgrade::awaited_ms - 1}, globals));
    EXPECT_FALSE(upgrade.is_awaited({2'000 + FormatUpgrade::awaited_ms}, globals));
    globals.level = 2;
    EXPECT_FALSE(upgrade.is_awaited({2'000}, globals));
}

TEST_F(FormatUpgradeTest, IsAwaitedByAMemberThatMarkedAtTheBootstrapAndStartsLast) {
    FormatUpgrade upgrade({.self = {1}, .newest = 2, .marked = 2, .is_fresh = true}, {});
    upgrade.on_report({2}, 2, false);
    upgrade.tick({}, globals);
    EXPECT_TRUE(upgrade.is_awaited({}, globals));
    globals.level = 2;
    EXPECT_FALSE(upgrade.is_awaited({}, globals));
}

TEST_F(FormatUpgradeTest, IsRecalledWhileAllCanFollow) {
    FormatUpgrade upgrade = after_a_report(false, 2, false);
    EXPECT_THAT(upgrade.alarm({FormatUpgrade::alarm_after_ms}, globals).value(),
                has_alarm_code(AlarmCode::upgrade_available));
    upgrade.on_report({2}, 1, false);
    EXPECT_FALSE(upgrade.alarm({FormatUpgrade::alarm_after_ms}, globals));
}

TEST_F(FormatUpgradeTest, SpreadsFromMembersOnlyAndOnlyToALevelThatTheProgramKnows) {
    FormatUpgrade upgrade = after_a_report(false, 3, false);
    upgrade.on_marked({9}, 2);
    upgrade.tick({}, globals);
    EXPECT_EQ(upgrade.wanted(), 1U);
    FormatUpgrade beyond = upgrade;
    beyond.on_marked({2}, 3);
    beyond.tick({}, globals);
    EXPECT_EQ(beyond.wanted(), 1U);

    upgrade.on_marked({2}, 2);
    upgrade.tick({}, globals);
    EXPECT_EQ(upgrade.wanted(), 2U);
}

TEST_F(FormatUpgradeTest, IsDueWhenAllHaveMarkedAndNoChangeIsPending) {
    FormatUpgrade upgrade = after_a_report(false, 2, false);
    upgrade.on_marked({2}, 2);
    EXPECT_FALSE(upgrade.due(globals));
    upgrade.on_marked({1}, 2);
    EXPECT_EQ(upgrade.due(globals), (statemachine::RaiseLevel{2, 1}));
    globals.epochs.push_back(globals.epochs.front());
    EXPECT_FALSE(upgrade.due(globals));
}

}  // namespace
}  // namespace gavel::core
