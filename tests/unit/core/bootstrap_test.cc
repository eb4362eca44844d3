#include "core/membership/bootstrap.h"

#include <gmock/gmock.h>

namespace gavel::core {
namespace {

constexpr statemachine::TimeMs founding_day = 1'798'000'000'000;
constexpr statemachine::Revision a_base = 6'000'000'000'000;

proto::BootstrapBase wish_for(statemachine::Revision base) { return {.base = base}; }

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
    EXPECT_EQ(second.base(), std::nullopt) << "from slot 1 it could choose below the base";

    second.on_base({1}, decided_base(begun.globals()));

    EXPECT_EQ(second.base(), a_base);
    begun.check_invariants();
}

TEST(Bootstrap, MarksTheNewestLevelAtTheMemberThatDecides) {
    EXPECT_EQ(Bootstrap({1}, 1, a_base).level_to_mark(), statemachine::newest_level);
}

TEST(Bootstrap, FollowsOnlyTheMarkOfTheMemberThatAnnouncesTheBase) {
    constexpr auto newest = statemachine::newest_level;
    const auto level_after = [](statemachine::FormatLevel marked) {
        Bootstrap second({2}, 2, a_base);
        second.on_base({1}, wish_for(a_base));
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
