#include "core/membership/bootstrap.h"

#include <gmock/gmock.h>

#include "proto/levels.h"

namespace gavel::core {
namespace {

constexpr statemachine::TimeMs founding_day = 1'798'000'000'000;
constexpr statemachine::Revision a_base = 6'000'000'000'000;

proto::BootstrapBase wish_for(statemachine::Revision base) { return {.base = base}; }

proto::BootstrapBase proposal_of_level(statemachine::FormatLevel supported) {
    return {.base = a_base, .version = proto::with_levels("1.0.0", supported)};
}

TEST(Bootstrap, BeginsAHundredThousandSlotsHigherEachSecond) {
    EXPECT_EQ(base_at(founding_day + 1'000, 1) - base_at(founding_day, 2), 100'000U);
}

TEST(Bootstrap, BeginsByChanceWhereTheClockIsNotSet) {
    for (const statemachine::TimeMs wall : {-1L, 5'000L, INT64_MAX}) {
        EXPECT_NE(base_at(wall, 1), base_at(wall, 2));
        EXPECT_LT(base_at(wall, UINT64_MAX), base_at(founding_day, 0));
    }
}

TEST(Bootstrap, IsDecidedByTheFirstMemberOnceAllHaveWished) {
    Bootstrap first({1}, 3, a_base + 9'000);
    first.on_base({2}, wish_for(a_base));
    first.on_base({4}, wish_for(a_base));
    EXPECT_EQ(first.base(), std::nullopt);

    first.on_base({3}, wish_for(a_base + 1'000));

    EXPECT_EQ(first.base(), a_base + 1'000);
}

TEST(Bootstrap, IsToldToTheOthers) {
    const auto begun =
        begun_at({{}, 8, {{.id = 1, .name = "n1"}, {.id = 2, .name = "n2"}}}, a_base);
    Bootstrap second({2}, 2, a_base + 5'000);
    second.on_base({1}, wish_for(a_base));
    second.on_report({.applied = a_base});
    EXPECT_EQ(second.base(), std::nullopt) << "from slot 1 it could choose below the base";

    second.on_base({1}, decided_base(begun.globals()));

    EXPECT_EQ(second.base(), a_base);
    begun.check_invariants();
}

TEST(Bootstrap, BeginsWithNothingBesideAMemberThatDoesNotWait) {
    for (const statemachine::Revision applied : {0UL, 1'000UL, a_base + 1}) {
        Bootstrap first({1}, 3, a_base);

        first.on_report({.applied = applied});

        EXPECT_EQ(first.base(), 0U);
    }
}

TEST(Bootstrap, MarksTheNewestLevelThatAllInitialMembersSupport) {
    constexpr auto newest = statemachine::newest_level;
    EXPECT_EQ(Bootstrap({1}, 1, a_base).level_to_mark(), newest);

    Bootstrap first({1}, 3, a_base);
    first.on_base({2}, proposal_of_level(newest + 1));
    first.on_base({3}, proposal_of_level(newest));
    EXPECT_EQ(first.level_to_mark(), newest);

    first.on_base({3}, proposal_of_level(newest - 1));
    EXPECT_EQ(first.level_to_mark(), newest - 1);
}

TEST(Bootstrap, MarksNoLevelBesideAMemberThatDoesNotWait) {
    Bootstrap first({1}, 3, a_base);
    first.on_base({2}, proposal_of_level(statemachine::newest_level));

    first.on_report({.applied = 0});

    EXPECT_EQ(first.level_to_mark(), statemachine::first_level);
}

TEST(Bootstrap, FollowsOnlyTheMarkOfTheMemberThatAnnouncesTheBase) {
    constexpr auto newest = statemachine::newest_level;
    const auto level_after = [](statemachine::FormatLevel marked) {
        Bootstrap second({2}, 2, a_base);
        second.on_base({1}, proposal_of_level(statemachine::newest_level));
        second.on_base({1}, {.is_decided = true, .base = a_base, .marked = marked});
        return second.level_to_mark();
    };

    EXPECT_EQ(level_after(newest), newest);
    EXPECT_EQ(level_after(statemachine::first_level), statemachine::first_level);
    EXPECT_EQ(level_after(0), statemachine::first_level);
    EXPECT_EQ(level_after(newest + 1), statemachine::first_level);
}

}  // namespace
}  // namespace gavel::core
