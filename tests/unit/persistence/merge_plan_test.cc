#include "persistence/state/compactor.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <vector>

namespace gavel::persistence {
namespace {

TEST(MergePlan, AllowsLessObsoleteDataWhenSpaceIsShort) {
    const auto allowed = [](std::uint64_t limit_mib) {
        return MergePlan{.live_bytes = 80U << 20U, .limit_bytes = limit_mib << 20U}
                   .stale_bytes_max() >>
               20U;
    };
    EXPECT_EQ(allowed(10'000), 176U);
    EXPECT_EQ(allowed(200), 20U);
    EXPECT_EQ(allowed(100), 10U);
}

TEST(MergePlan, AllowsASmallStateNoExtraObsoleteDataAndALargeOne256MiB) {
    const auto allowed = [](std::uint64_t live_mib) {
        const MergePlan plan{.live_bytes = live_mib << 20U, .limit_bytes = 100ULL << 30U};
        return plan.stale_bytes_max() >> 20U;
    };
    EXPECT_EQ(allowed(32), 32U);
    EXPECT_EQ(allowed(1'000), 1'256U);
}

TEST(MergePlan, MergesBeforeACommitTakesTheSpaceForIt) {
    constexpr std::uint64_t mib = 1U << 20U;
    const std::vector<std::uint64_t> files{64 * mib, 4 * mib};
    const MergePlan plan{.file_bytes = files, .live_bytes = 64 * mib};

    EXPECT_FALSE(plan.merges_all());
    EXPECT_FALSE(plan.must_merge_before(4 * mib, 80 * mib));
    EXPECT_TRUE(plan.must_merge_before(6 * mib, 80 * mib));
    EXPECT_FALSE(
        (MergePlan{.file_bytes = files, .live_bytes = 68 * mib}.must_merge_before(6 * mib, 0)))
        << "nothing is stale";
}

TEST(MergePlan, TakesTheNewestFilesThatFitWhereAllDoNot) {
    constexpr std::uint64_t mib = 1U << 20U;
    const std::vector<std::uint64_t> files{900 * mib, 400 * mib, 40 * mib, 8 * mib, 8 * mib};
    const MergePlan plan{.file_bytes = files};

    EXPECT_EQ(plan.newest_fitting(800 * mib), 3U);
    EXPECT_EQ(plan.newest_fitting(40 * mib), 2U);
    EXPECT_EQ(plan.newest_fitting(20 * mib), 0U);
}

TEST(MergePlan, KeepsFilesFewWithWhatFits) {
    std::vector<std::uint64_t> files{9'000, 6'000, 4'000};
    files.resize(MergePlan::files_max + 1, 300);
    const MergePlan plan{.file_bytes = files};

    EXPECT_EQ(plan.newest_merged(30'000), MergePlan::files_max + 1);
    EXPECT_EQ(plan.newest_merged(5'000), MergePlan::files_max - 2);
    EXPECT_EQ(plan.newest_merged(500), 0U);
}

TEST(MergePlan, WritesEachRowOfAGrowingStateAFewTimes) {
    constexpr std::uint64_t commits = 100'000;
    std::vector<std::uint64_t> files;
    std::uint64_t written = 0;
    for (std::uint64_t commit = 0; commit < commits; ++commit) {
        files.push_back(1);
        std::uint64_t merged = 0;
        for (auto count = MergePlan{.file_bytes = files}.newest_merged(commits); count > 0;
             --count) {
            merged += files.back();
            files.pop_back();
        }
        if (merged != 0) files.push_back(merged);
        written += merged;
        ASSERT_LE(files.size(), MergePlan::files_max);
    }
    EXPECT_LT(written, 12 * commits);
}

}  // namespace
}  // namespace gavel::persistence
