#include "core/policy/memory_policy.h"

#include <gmock/gmock.h>

#include "tests/support/alarms.h"

namespace gavel::core {
namespace {

using Pressure = MemoryPolicy::Pressure;

MemoryLimit cgroup_of_mib(std::uint64_t limit, std::uint64_t used = 0) {
    return {MemoryLimit::Source::cgroup, limit << 20, used << 20};
}

MemoryLimit machine_of_mib(std::uint64_t limit, std::uint64_t used = 0) {
    return {MemoryLimit::Source::machine, limit << 20, used << 20};
}

std::uint64_t share_mib_under(const std::vector<MemoryLimit>& limits) {
    MemoryPolicy policy;
    policy.observe(limits);
    return policy.state_share() >> 20;
}

TEST(MemoryPolicy, LeavesSpaceForASecondStateUnderTheSmallestLimit) {
    EXPECT_EQ(share_mib_under({cgroup_of_mib(1'024)}), 416U);
    EXPECT_EQ(share_mib_under({machine_of_mib(8'192, 8'000), cgroup_of_mib(2'048)}), 864U);
    EXPECT_EQ(share_mib_under({machine_of_mib(1'024), cgroup_of_mib(2'048)}), 416U);
}

TEST(MemoryPolicy, KeepsTheShareWhenOthersUseTheMemory) {
    EXPECT_EQ(share_mib_under({cgroup_of_mib(1'024, 1'000)}), 416U);
}

TEST(MemoryPolicy, AllowsProgressUnderAnyLimit) {
    MemoryPolicy policy;
    policy.observe({cgroup_of_mib(0)});
    EXPECT_GT(policy.state_share(), 0U);
    EXPECT_GT(policy.for_unwritten(), 0U);
    EXPECT_GT(policy.for_open_values(), 0U);
}

TEST(MemoryPolicy, BoundsNothingUntilItKnowsALimitAndThenKeepsIt) {
    MemoryPolicy policy;
    policy.observe({});
    EXPECT_GT(policy.state_share(), 1ULL << 50);
    EXPECT_EQ(policy.pressure(), Pressure::normal);

    policy.observe({cgroup_of_mib(1'024)});
    policy.observe({});
    EXPECT_EQ(policy.state_share(), 416U << 20);
}

TEST(MemoryPolicy, RaisesAnAlarmBeforeThePressureTurnsCritical) {
    MemoryPolicy policy;
    policy.observe({cgroup_of_mib(1'000, 800)});
    EXPECT_EQ(policy.pressure_alarm(), std::nullopt);

    policy.observe({cgroup_of_mib(1'000, 1'010)});
    EXPECT_EQ(policy.pressure(), Pressure::high);
    EXPECT_THAT(policy.pressure_alarm(),
                testing::Optional(make_alarm(AlarmCode::memory_low, {{"source", "its cgroup"}})));

    policy.observe({cgroup_of_mib(1'000, 900)});
    EXPECT_EQ(policy.pressure(), Pressure::high);
    policy.observe({cgroup_of_mib(1'000, 901)});
    EXPECT_EQ(policy.pressure(), Pressure::critical);
}

TEST(MemoryPolicy, StaysCriticalUntilClearlyMoreIsFree) {
    MemoryPolicy policy;
    policy.observe({cgroup_of_mib(1'000, 950)});
    policy.observe({cgroup_of_mib(1'000, 950)});

    policy.observe({cgroup_of_mib(1'000, 851)});
    EXPECT_EQ(policy.pressure(), Pressure::critical);
    policy.observe({cgroup_of_mib(1'000, 850)});
    EXPECT_EQ(policy.pressure(), Pressure::high);
    policy.observe({cgroup_of_mib(1'000, 800)});
    EXPECT_EQ(policy.pressure(), Pressure::normal);
}

TEST(MemoryPolicy, IgnoresABusyMachineThatHasAGibibyteFree) {
    MemoryPolicy policy;
    policy.observe({machine_of_mib(64'000, 62'900), cgroup_of_mib(500, 100)});
    EXPECT_EQ(policy.pressure(), Pressure::normal);

    policy.observe({machine_of_mib(64'000, 63'000), cgroup_of_mib(500, 100)});
    EXPECT_EQ(policy.pressure(), Pressure::high);
    EXPECT_EQ(policy.tightest(), machine_of_mib(64'000, 63'000));
}

TEST(MemoryPolicy, KeepsAFullStateFullWhileKeyHistoryCanFreeAQuarterOfItsShare) {
    MemoryPolicy policy;
    policy.observe({cgroup_of_mib(256)});
    const auto is_full_at = [&policy](std::uint64_t mib, std::uint64_t history) {
        policy.observe_state({.total = (mib << 20) + history, .key_history = history});
        return policy.state_is_full();
    };

    EXPECT_FALSE(is_full_at(79, 1));
    EXPECT_TRUE(is_full_at(80, 1));
    EXPECT_TRUE(is_full_at(60, 1));
    EXPECT_FALSE(is_full_at(59, 1));
    EXPECT_TRUE(is_full_at(80, 0));
    EXPECT_FALSE(is_full_at(79, 0));
}

TEST(MemoryPolicy, ShedsKeyHistoryAtTheShareAndRejectsWritesOnlyIfThatFails) {
    MemoryPolicy policy;
    policy.observe({cgroup_of_mib(256)});  // The share is 80 MiB.
    const auto observe_history = [&policy](std::uint64_t mib) {
        policy.observe_state({.total = (10 + mib) << 20U, .key_history = mib << 20U});
    };

    observe_history(69);
    EXPECT_EQ(policy.excess_history(), 0U);
    observe_history(71);
    EXPECT_GT(policy.excess_history(), 0U);
    EXPECT_EQ(policy.state_bytes(), 10U << 20U) << "history alone raises no alarm";
    observe_history(77);
    EXPECT_GT(policy.state_bytes(), policy.state_share());
    EXPECT_FALSE(policy.state_is_full());
    observe_history(81);
    EXPECT_TRUE(policy.state_is_full());
}

TEST(MemoryPolicy, ShedsAsMuchHistoryAsExceedsTheShare) {
    MemoryPolicy policy;
    policy.observe({cgroup_of_mib(256)});
    policy.observe_state({.total = (80U << 20U) + 5'000, .key_history = 1U << 20U});
    EXPECT_EQ(policy.excess_history(), 5'001U);

    policy.observe_state({.total = (80U << 20U) - 1, .key_history = 1U << 19U});
    EXPECT_EQ(policy.excess_history(), 0U);
}

TEST(MemoryPolicy, CallsTheStateNearlyFullBetweenItsAlarmAndItsShare) {
    MemoryPolicy policy;
    policy.observe({cgroup_of_mib(256)});
    policy.observe_state({.total = 79U << 20U, .key_history = 10U << 20U});
    EXPECT_FALSE(policy.state_is_nearly_full()) << "key history can be removed";

    policy.observe_state({.total = 70U << 20U});
    EXPECT_TRUE(policy.state_is_nearly_full());
    EXPECT_FALSE(policy.state_is_full());
}

TEST(MemoryPolicy, DoesNotBlameASmallStateForThePressureOfOtherProcesses) {
    MemoryPolicy policy;
    policy.observe({cgroup_of_mib(1'000, 950)});
    policy.observe({cgroup_of_mib(1'000, 950)});
    policy.observe_state({.total = 49U << 20U});
    EXPECT_FALSE(policy.state_adds_to_pressure());

    policy.observe_state({.total = 50U << 20U});
    EXPECT_TRUE(policy.state_adds_to_pressure());
    policy.observe({cgroup_of_mib(1'000, 850)});
    EXPECT_FALSE(policy.state_adds_to_pressure());
}

TEST(MemoryPolicy, AbandonsASnapshotThatWouldGetTheMemberKilled) {
    MemoryPolicy policy;
    policy.observe({cgroup_of_mib(1'000, 600)});
    EXPECT_TRUE(policy.affords_snapshot(300U << 20U));
    policy.observe({cgroup_of_mib(1'000, 900)}, policy.fetched());
    EXPECT_TRUE(policy.affords_snapshot(370U << 20U));
    EXPECT_FALSE(policy.affords_snapshot(380U << 20U));

    policy.observe({cgroup_of_mib(1'000, 600)});
    EXPECT_TRUE(policy.affords_snapshot(0));
    EXPECT_EQ(policy.pressure_alarm()->code, AlarmCode::memory_exhausted);
    EXPECT_TRUE(policy.affords_snapshot(std::nullopt));
    EXPECT_EQ(policy.pressure_alarm(), std::nullopt);
}

TEST(MemoryPolicy, CountsWhatWasFetchedWhileASampleWasBeingRead) {
    MemoryPolicy policy;
    policy.observe({cgroup_of_mib(1'000, 600)});
    EXPECT_TRUE(policy.affords_snapshot(300U << 20U));
    const std::uint64_t before = policy.fetched();
    EXPECT_TRUE(policy.affords_snapshot(350U << 20U));

    policy.observe({cgroup_of_mib(1'000, 900)}, before);

    EXPECT_FALSE(policy.affords_snapshot(380U << 20U));
}

TEST(MemoryPolicy, LeavesMemoryForTheKernelUnderASmallLimit) {
    MemoryPolicy policy;
    policy.observe({cgroup_of_mib(320, 200)});
    EXPECT_TRUE(policy.affords_snapshot(100U << 20U));
    EXPECT_FALSE(policy.affords_snapshot(106U << 20U));
}

TEST(MemoryPolicy, FetchesASmallSnapshotUnderThePressureOfOtherProcesses) {
    MemoryPolicy policy;
    policy.observe({cgroup_of_mib(1'000, 990)});
    EXPECT_TRUE(policy.affords_snapshot(5U << 20U));
}

}  // namespace
}  // namespace gavel::core
