#include "core/membership/format_upgrade.h"

#include <gmock/gmock.h>

#include "tests/support/alarms.h"

namespace gavel::core {
namespace {

constexpr statemachine::FormatLevel served = statemachine::oldest_served_level;
constexpr statemachine::FormatLevel newest = statemachine::newest_level;

class FormatUpgradeTest : public testing::Test {
protected:
    // Member 1, after the other one has reported the newest level that it supports.
    FormatUpgrade after_a_report(statemachine::FormatLevel supported) {
        FormatUpgrade upgrade({.self = {1}, .newest = newest, .marked = served});
        upgrade.on_report({2}, supported);
        upgrade.tick({}, globals);
        return upgrade;
    }

    statemachine::Globals globals{.epochs = {{.number = 1, .members = {{.id = 1}, {.id = 2}}}},
                                  .next_member = 3,
                                  .level = served};
};

TEST_F(FormatUpgradeTest, IsDueBelowTheServedLevelsWithoutAnotherMark) {
    globals.level = served - 1;
    for (const auto marked : {served, newest}) {
        const FormatUpgrade upgrade({.self = {1}, .newest = newest, .marked = marked});
        EXPECT_TRUE(upgrade.is_awaited(globals));
        EXPECT_EQ(upgrade.due(globals), (statemachine::RaiseLevel{marked, 1}));
    }
}

TEST_F(FormatUpgradeTest, DoesNotBeginByItselfAtAServedLevel) {
    const FormatUpgrade upgrade = after_a_report(newest);
    EXPECT_FALSE(upgrade.is_awaited(globals));
    EXPECT_EQ(upgrade.wanted(), served);
}

TEST_F(FormatUpgradeTest, IsRecalledWhileAllCanFollow) {
    FormatUpgrade upgrade = after_a_report(newest);
    EXPECT_THAT(upgrade.alarm({FormatUpgrade::alarm_after_ms}, globals).value(),
                has_alarm_code(AlarmCode::upgrade_available));
    upgrade.on_report({2}, served);
    EXPECT_FALSE(upgrade.alarm({FormatUpgrade::alarm_after_ms}, globals));
}

TEST_F(FormatUpgradeTest, SpreadsFromMembersOnlyAndOnlyToALevelThatTheProgramKnows) {
    FormatUpgrade upgrade = after_a_report(newest + 1);
    upgrade.on_marked({9}, newest);
    upgrade.tick({}, globals);
    EXPECT_EQ(upgrade.wanted(), served);
    FormatUpgrade beyond = upgrade;
    beyond.on_marked({2}, newest + 1);
    beyond.tick({}, globals);
    EXPECT_EQ(beyond.wanted(), served);

    upgrade.on_marked({2}, newest);
    upgrade.tick({}, globals);
    EXPECT_EQ(upgrade.wanted(), newest);
}

TEST_F(FormatUpgradeTest, IsDueWhenAllHaveMarkedAndNoChangeIsPending) {
    FormatUpgrade upgrade = after_a_report(newest);
    upgrade.on_marked({2}, newest);
    EXPECT_FALSE(upgrade.due(globals));
    upgrade.on_marked({1}, newest);
    EXPECT_EQ(upgrade.due(globals), (statemachine::RaiseLevel{newest, 1}));
    globals.epochs.push_back(globals.epochs.front());
    EXPECT_FALSE(upgrade.due(globals));
}

}  // namespace
}  // namespace gavel::core
