#include <gtest/gtest.h>

#include "core/policy/disk_policy.h"

namespace gavel::core {
namespace {

DiskBudget budget_of_mib(std::uint64_t log_mib, std::uint64_t state_mib, std::uint64_t free_mib) {
    return {.space = {.log = {log_mib << 20, free_mib << 20, 1'000 << 20},
                      .state = {state_mib << 20, free_mib << 20, 1'000 << 20}},
            .log_map_bytes = 16ULL << 30,
            .state_map_bytes = 16ULL << 30,
            .state_bytes = state_mib << 20};
}

TEST(DiskBudget, GivesAQuarterToTheLogAndTheRestToTheState) {
    EXPECT_EQ(budget_of_mib(10, 90, 900).for_log(), 250U << 20);
    EXPECT_EQ(budget_of_mib(10, 90, 900).for_state(), 750U << 20);
    EXPECT_EQ(budget_of_mib(10, 90, 0).for_log(), 10U << 20) << "the state keeps its blocks";
    EXPECT_EQ(budget_of_mib(900, 90, 10).for_state(), 100U << 20) << "the log keeps its blocks";
}

TEST(DiskBudget, IsFillingBeforeItIsShort) {
    EXPECT_FALSE(budget_of_mib(0, 199, 801).is_filling());
    EXPECT_TRUE(budget_of_mib(0, 200, 800).is_filling());
    EXPECT_FALSE(budget_of_mib(0, 249, 751).is_short());
    EXPECT_TRUE(budget_of_mib(0, 250, 750).is_short());
    EXPECT_TRUE(budget_of_mib(0, 1, 99).is_filling()) << "other programs fill the volume";
}

}  // namespace
}  // namespace gavel::core
