#include "daemon/node/state_rhythm.h"

#include <gtest/gtest.h>

#include <set>
#include <vector>

namespace gavel::daemon {
namespace {

using namespace std::chrono_literals;

// The slots at which a member writes its state, of so many commands that come at that pace.
std::vector<std::uint64_t> commits_of(std::uint16_t member, std::uint64_t commands,
                                      std::chrono::microseconds pace, bool room_is_tight = false) {
    StateRhythm::Time now{};
    StateRhythm rhythm(member, now);
    std::vector<std::uint64_t> commits;
    for (std::uint64_t slot = 1; slot <= commands; ++slot) {
        now += pace;
        const std::uint64_t from = commits.empty() ? 0 : commits.back();
        if (!rhythm.is_due({.from = from, .to = slot, .room_is_tight = room_is_tight}, now))
            continue;
        rhythm.on_written(now);
        commits.push_back(slot);
    }
    return commits;
}

TEST(StateRhythm, WritesEveryFiftyThousandCommandsAndEachMemberAtAnotherSlot) {
    std::set<std::uint64_t> thousands;
    for (std::uint16_t member = 1; member <= 5; ++member) {
        const auto commits = commits_of(member, 100'000, 100us);

        ASSERT_EQ(commits.size(), 2U);
        EXPECT_EQ(commits[1] - commits[0], 50'000U);
        EXPECT_TRUE(thousands.insert(commits[0] / 5'000).second);
    }
}

TEST(StateRhythm, WritesATrickleEachMinuteOrEveryTwoSecondsWhereRoomIsTight) {
    EXPECT_EQ(commits_of(1, 1'200, 100ms), (std::vector<std::uint64_t>{600, 1'200}));
    EXPECT_EQ(commits_of(1, 40, 100ms, true), (std::vector<std::uint64_t>{20, 40}));
}

TEST(StateRhythm, WritesWhenNoCommandHasComeForASecond) {
    const StateRhythm::Time start{};
    StateRhythm rhythm(1, start);

    EXPECT_FALSE(rhythm.is_due({.to = 1}, start + 5s));
    EXPECT_FALSE(rhythm.is_due({.to = 1}, start + 5'999ms));
    EXPECT_TRUE(rhythm.is_due({.to = 1}, start + 6s));
}

TEST(StateRhythm, WritesFewCommandsThatChangeMuchAtOnce) {
    StateRhythm rhythm(1, {});

    EXPECT_TRUE(rhythm.is_due({.to = 1, .rows = StateRhythm::rows_max}, {}));
    EXPECT_TRUE(rhythm.is_due({.to = 1, .weight = StateRhythm::weight_max}, {}));
}

TEST(StateRhythm, GathersFewerRowsOfCommandsThatChangeManyEach) {
    StateRhythm rhythm(1, {});

    EXPECT_TRUE(rhythm.is_due({.to = 200, .rows = 70'000}, {}));
    EXPECT_FALSE(rhythm.is_due({.to = 20'000, .rows = 70'000}, {}));
}

TEST(StateRhythm, GathersLessOfLargeValuesAndEachMemberAnotherAmount) {
    const auto is_due = [](std::uint16_t member, std::uint64_t commands, std::uint64_t mib) {
        return StateRhythm(member, {}).is_due({.to = commands, .weight = mib << 20U}, {});
    };

    EXPECT_TRUE(is_due(1, 7, 7));
    EXPECT_FALSE(is_due(2, 7, 7));
    EXPECT_FALSE(is_due(1, 20'000, 40));
}

TEST(StateRhythm, LetsTheWriterRestOnlyWhileCommandsCome) {
    const StateRhythm::Time start{};
    StateRhythm rhythm(1, start);

    EXPECT_TRUE(rhythm.allows_rests({.applied = 1}, start + 5s));
    EXPECT_TRUE(rhythm.allows_rests({.applied = 1}, start + 5'099ms));
    EXPECT_FALSE(rhythm.allows_rests({.applied = 1}, start + 5'100ms));
    EXPECT_TRUE(rhythm.allows_rests({.applied = 2}, start + 6s));
    EXPECT_FALSE(rhythm.allows_rests({.applied = 3, .is_urgent = true}, start + 6s));
}

TEST(StateRhythm, HurriesACommitSoonerThanAMergeWhenMuchGathers) {
    const auto rests = [](std::uint64_t mib, bool is_a_commit) {
        return StateRhythm(1, {}).allows_rests(
            {.applied = 1, .weight = mib << 20U, .is_a_commit = is_a_commit}, {});
    };

    EXPECT_TRUE(rests(15, true));
    EXPECT_FALSE(rests(16, true));
    EXPECT_TRUE(rests(63, false));
    EXPECT_FALSE(rests(64, false));
}

TEST(StateRhythm, LetsEachChangeOfMembersWaitTwoSecondsForRests) {
    const StateRhythm::Time start{};
    StateRhythm rhythm(1, start);

    EXPECT_TRUE(rhythm.allows_rests({.applied = 1, .is_owed = true}, start + 5s));
    EXPECT_TRUE(rhythm.allows_rests({.applied = 2, .is_owed = true}, start + 6'999ms));
    EXPECT_FALSE(rhythm.allows_rests({.applied = 3, .is_owed = true}, start + 7s));
    EXPECT_TRUE(rhythm.allows_rests({.applied = 4}, start + 8s));
    EXPECT_TRUE(rhythm.allows_rests({.applied = 5, .is_owed = true}, start + 9s));
}

}  // namespace
}  // namespace gavel::daemon
