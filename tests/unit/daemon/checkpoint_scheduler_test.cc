#include "daemon/node/checkpoint_scheduler.h"

#include <gtest/gtest.h>

#include <chrono>
#include <future>
#include <set>
#include <thread>
#include <vector>

namespace gavel::daemon {
namespace {

using namespace std::chrono_literals;

// Returns the slots at which a member commits its state, if the commands arrive at that pace.
std::vector<std::uint64_t> commits_of(std::uint16_t member, std::uint64_t commands,
                                      std::chrono::microseconds pace, bool is_space_tight = false) {
    CheckpointScheduler::Time now{};
    CheckpointScheduler scheduler(member, now);
    std::vector<std::uint64_t> commits;
    for (std::uint64_t slot = 1; slot <= commands; ++slot) {
        now += pace;
        const std::uint64_t from = commits.empty() ? 0 : commits.back();
        if (!scheduler.is_commit_due({.from = from, .to = slot, .is_space_tight = is_space_tight},
                                     now))
            continue;
        scheduler.on_commit_begun(now);
        commits.push_back(slot);
    }
    return commits;
}

TEST(CheckpointScheduler, CommitsEveryFiftyThousandCommandsAndEachMemberAtAnotherSlot) {
    std::set<std::uint64_t> thousands;
    for (std::uint16_t member = 1; member <= 5; ++member) {
        const auto commits = commits_of(member, 100'000, 100us);

        ASSERT_EQ(commits.size(), 2U);
        EXPECT_EQ(commits[1] - commits[0], 50'000U);
        EXPECT_TRUE(thousands.insert(commits[0] / 5'000).second);
    }
}

TEST(CheckpointScheduler, CommitsATrickleEachMinuteOrEveryTwoSecondsIfSpaceIsTight) {
    EXPECT_EQ(commits_of(1, 1'200, 100ms), (std::vector<std::uint64_t>{600, 1'200}));
    EXPECT_EQ(commits_of(1, 40, 100ms, true), (std::vector<std::uint64_t>{20, 40}));
}

TEST(CheckpointScheduler, CommitsWhenNoCommandHasArrivedForASecond) {
    const CheckpointScheduler::Time start{};
    CheckpointScheduler scheduler(1, start);

    EXPECT_FALSE(scheduler.is_commit_due({.to = 1}, start + 5s));
    EXPECT_FALSE(scheduler.is_commit_due({.to = 1}, start + 5'999ms));
    EXPECT_TRUE(scheduler.is_commit_due({.to = 1}, start + 6s));
}

TEST(CheckpointScheduler, CommitsFewCommandsThatChangeMuchAtOnce) {
    CheckpointScheduler scheduler(1, {});

    EXPECT_TRUE(scheduler.is_commit_due({.to = 1, .rows = CheckpointScheduler::rows_max}, {}));
    EXPECT_TRUE(scheduler.is_commit_due({.to = 1, .weight = CheckpointScheduler::weight_max}, {}));
}

TEST(CheckpointScheduler, CollectsFewerRowsOfCommandsThatChangeManyEach) {
    CheckpointScheduler scheduler(1, {});

    EXPECT_TRUE(scheduler.is_commit_due({.to = 200, .rows = 70'000}, {}));
    EXPECT_FALSE(scheduler.is_commit_due({.to = 20'000, .rows = 70'000}, {}));
}

TEST(CheckpointScheduler, CollectsLessOfLargeValuesAndEachMemberAnotherAmount) {
    const auto is_commit_due = [](std::uint16_t member, std::uint64_t commands, std::uint64_t mib) {
        return CheckpointScheduler(member, {})
            .is_commit_due({.to = commands, .weight = mib << 20U}, {});
    };

    EXPECT_TRUE(is_commit_due(1, 7, 7));
    EXPECT_FALSE(is_commit_due(2, 7, 7));
    EXPECT_FALSE(is_commit_due(1, 20'000, 40));
    EXPECT_FALSE(is_commit_due(1, 10'000, 60)) << "transactions of ten small keys are not bulk";
}

TEST(CheckpointScheduler, LetsTheWriterRestOnlyWhileCommandsArrive) {
    const CheckpointScheduler::Time start{};
    CheckpointScheduler scheduler(1, start);

    EXPECT_TRUE(scheduler.allows_rests({.applied = 1}, start + 5s));
    EXPECT_TRUE(scheduler.allows_rests({.applied = 1}, start + 5'099ms));
    EXPECT_FALSE(scheduler.allows_rests({.applied = 1}, start + 5'100ms));
    EXPECT_TRUE(scheduler.allows_rests({.applied = 2}, start + 6s));
    EXPECT_FALSE(scheduler.allows_rests({.applied = 3, .is_urgent = true}, start + 6s));
}

TEST(CheckpointScheduler, HurriesACommitSoonerThanAMergeWhenTheBacklogGrows) {
    const auto rests = [](std::uint64_t mib, bool is_committing) {
        return CheckpointScheduler(1, {}).allows_rests(
            {.applied = 1, .weight = mib << 20U, .is_committing = is_committing}, {});
    };

    EXPECT_TRUE(rests(15, true));
    EXPECT_FALSE(rests(16, true));
    EXPECT_TRUE(rests(63, false));
    EXPECT_FALSE(rests(64, false));
}

TEST(CheckpointScheduler, LetsEachMembershipChangeWaitTwoSecondsForRests) {
    const CheckpointScheduler::Time start{};
    CheckpointScheduler scheduler(1, start);

    EXPECT_TRUE(scheduler.allows_rests({.applied = 1, .is_changing_members = true}, start + 5s));
    EXPECT_TRUE(
        scheduler.allows_rests({.applied = 2, .is_changing_members = true}, start + 6'999ms));
    EXPECT_FALSE(scheduler.allows_rests({.applied = 3, .is_changing_members = true}, start + 7s));
    EXPECT_TRUE(scheduler.allows_rests({.applied = 4}, start + 8s));
    EXPECT_TRUE(scheduler.allows_rests({.applied = 5, .is_changing_members = true}, start + 9s));
}

TEST(CheckpointScheduler, SkipsTheFinalCommitOnlyIfMuchIsUnwritten) {
    EXPECT_FALSE(CheckpointScheduler::skips_final_commit(5'000, 8U << 20U));
    EXPECT_TRUE(CheckpointScheduler::skips_final_commit(5'001, 0));
    EXPECT_TRUE(CheckpointScheduler::skips_final_commit(1, 9U << 20U));
}

// Begins a job, works for that long, and returns the length of the pause that follows.
std::chrono::nanoseconds pause_after(CheckpointScheduler& scheduler,
                                     std::chrono::milliseconds work) {
    scheduler.begin_job();
    std::this_thread::sleep_for(work);
    const auto began = std::chrono::steady_clock::now();
    scheduler.pause_if_due();
    return std::chrono::steady_clock::now() - began;
}

TEST(CheckpointScheduler, RestsAtLeastThreeTimesAsLongAsItWorked) {
    CheckpointScheduler scheduler(1, {}, 1h);
    scheduler.enable_rests(true);

    EXPECT_GE(pause_after(scheduler, 20ms), 60ms);
}

// Each of the next two would rest for 1.5 s without its rule.

TEST(CheckpointScheduler, DoesNotRestUnlessRestsAreEnabled) {
    CheckpointScheduler scheduler(1, {}, 1h);

    EXPECT_LT(pause_after(scheduler, 500ms), 1s);
}

TEST(CheckpointScheduler, RestsOnlyBrieflyOnASlowDisk) {
    CheckpointScheduler scheduler(1, {});
    scheduler.enable_rests(true);

    EXPECT_LT(pause_after(scheduler, 500ms), 1s);
}

TEST(CheckpointScheduler, EndsARestWhenRestsAreDisabled) {
    CheckpointScheduler scheduler(1, {}, 1h);
    scheduler.enable_rests(true);
    scheduler.begin_job();
    std::this_thread::sleep_for(1s);
    auto rest = std::async(std::launch::async, [&scheduler] { scheduler.pause_if_due(); });
    ASSERT_EQ(rest.wait_for(200ms), std::future_status::timeout);

    scheduler.enable_rests(false);

    EXPECT_EQ(rest.wait_for(2s), std::future_status::ready) << "the whole rest takes 3 s";
}

TEST(CheckpointScheduler, YieldsDuringALongCommandAndAsLongAgain) {
    CheckpointScheduler scheduler(1, {}, 1h, 30s);
    EXPECT_LT(pause_after(scheduler, 0ms), 10s);

    scheduler.on_turn_ended(true);
    auto writer = std::async(std::launch::async, [&scheduler] { scheduler.pause_if_due(); });
    EXPECT_EQ(writer.wait_for(200ms), std::future_status::timeout);
    const auto ended = std::chrono::steady_clock::now();
    do scheduler.on_turn_ended(false);
    while (writer.wait_for(1ms) == std::future_status::timeout);

    EXPECT_GE(std::chrono::steady_clock::now() - ended, 200ms);
    EXPECT_LT(std::chrono::steady_clock::now() - ended, 10s);
}

TEST(CheckpointScheduler, MakesUpForAYieldWithoutPausesThoughTheCoreStaysBusy) {
    CheckpointScheduler scheduler(1, {}, 1h, 1s);
    scheduler.enable_rests(true);
    scheduler.on_turn_ended(true);

    EXPECT_GE(pause_after(scheduler, 0ms), 1s);
    EXPECT_LT(pause_after(scheduler, 200ms), 600ms) << "a rest takes 600 ms, and a yield 1 s";
}

}  // namespace
}  // namespace gavel::daemon
