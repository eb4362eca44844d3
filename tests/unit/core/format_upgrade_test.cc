#include "core/membership/format_upgrade.h"

#include <gmock/gmock.h>

#include "tests/support/alarms.h"

namespace gavel::core {
namespace {

class TheRise : public testing::Test {
protected:
    // Member 1, after the other one has reported.
    Rise after_a_report(bool is_fresh, statemachine::FormatLevel newest, bool at_the_beginning,
                        paxos::Tick at = {}) {
        Rise rise({.self = {1}, .newest = 2, .marked = 1, .is_fresh = is_fresh}, {});
        rise.on_report({2}, newest, at_the_beginning);
        rise.tick(at, globals);
        return rise;
    }

    statemachine::Globals globals{.epochs = {{.number = 1, .members = {{.id = 1}, {.id = 2}}}},
                                  .next_member = 3};
};

TEST_F(TheRise, BeginsByItselfOnlyAtAFounding) {
    EXPECT_EQ(after_a_report(true, 2, true).wanted(), 2U);
    EXPECT_EQ(after_a_report(false, 2, true).wanted(), 1U);
    EXPECT_EQ(after_a_report(true, 2, false).wanted(), 1U);
    EXPECT_EQ(after_a_report(true, 2, true, {Rise::founding_ms}).wanted(), 1U);
}

TEST_F(TheRise, DoesNotBeginWhenAnOldFounderIsUpgradedAtOnce) {
    Rise rise = after_a_report(true, 1, true);
    rise.on_report({2}, 2, true);
    rise.tick({1}, globals);
    EXPECT_EQ(rise.wanted(), 1U);
}

TEST_F(TheRise, IsAwaitedAtAFoundingForAMomentAtMost) {
    EXPECT_FALSE(after_a_report(true, 1, true).is_awaited({}, globals));
    EXPECT_FALSE(after_a_report(false, 2, true).is_awaited({}, globals));
    Rise rise = after_a_report(true, 2, true);
    globals.leader_start = 1;
    rise.tick({2'000}, globals);
    EXPECT_TRUE(rise.is_awaited({2'000 + Rise::awaited_ms - 1}, globals));
    EXPECT_FALSE(rise.is_awaited({2'000 + Rise::awaited_ms}, globals));
    globals.level = 2;
    EXPECT_FALSE(rise.is_awaited({2'000}, globals));
}

TEST_F(TheRise, IsRecalledWhileAllCanFollow) {
    Rise rise = after_a_report(false, 2, false);
    EXPECT_THAT(rise.alarm({Rise::alarm_after_ms}, globals).value(),
                has_alarm_code(AlarmCode::upgrade_available));
    rise.on_report({2}, 1, false);
    EXPECT_FALSE(rise.alarm({Rise::alarm_after_ms}, globals));
}

TEST_F(TheRise, SpreadsFromMembersOnlyAndOnlyToALevelThatTheProgramKnows) {
    Rise rise = after_a_report(false, 3, false);
    rise.on_marked({9}, 2);
    rise.tick({}, globals);
    EXPECT_EQ(rise.wanted(), 1U);
    Rise beyond = rise;
    beyond.on_marked({2}, 3);
    beyond.tick({}, globals);
    EXPECT_EQ(beyond.wanted(), 1U);

    rise.on_marked({2}, 2);
    rise.tick({}, globals);
    EXPECT_EQ(rise.wanted(), 2U);
}

TEST_F(TheRise, IsDueWhenAllHaveMarkedAndNoChangeIsPending) {
    Rise rise = after_a_report(false, 2, false);
    rise.on_marked({2}, 2);
    EXPECT_FALSE(rise.due(globals));
    rise.on_marked({1}, 2);
    EXPECT_EQ(rise.due(globals), (statemachine::RaiseLevel{2, 1}));
    globals.epochs.push_back(globals.epochs.front());
    EXPECT_FALSE(rise.due(globals));
}

}  // namespace
}  // namespace gavel::core
