#include <gmock/gmock.h>

#include "statemachine/deduplication/write_records.h"
#include "tests/unit/core/core_cluster.h"

namespace gavel::core {
namespace {

// Three members at the given format level, whose table of plain keys is full.
class FullKeyTable : public ::testing::TestWithParam<statemachine::FormatLevel> {
protected:
    static constexpr std::uint64_t keys = 90;
    static constexpr std::uint64_t kept_ms = 60'000;

    void SetUp() override {
        cluster.leader();
        cluster.run_for(3'000);
        ASSERT_EQ(cluster.globals(cluster.leader()).level, GetParam());
        for (std::uint64_t key = 0; key < keys; ++key) ASSERT_TRUE(put_with(std::to_string(key)));
        ASSERT_FALSE(put_with("refused"));
        ASSERT_TRUE(has_alarm());
    }
    bool put_with(const std::string& key) {
        const auto result = cluster.submit(cluster.leader(), statemachine::PutKey{.key = "k"},
                                           2'000, statemachine::IdempotencyKey{key, 1});
        return cluster.outcome<statemachine::KeyPut>(result).has_value();
    }
    bool has_alarm() {
        return std::ranges::any_of(
            cluster.core(cluster.leader()).status().alarms,
            [](const Alarm& alarm) { return alarm.code == AlarmCode::idempotency_table_usage; });
    }

    CoreCluster cluster{3,
                        {},
                        {},
                        {},
                        {.idempotency_keys = 100,
                         .idempotency_least_ms = kept_ms,
                         .idempotency_bytes = keys * statemachine::WriteRecords::record_bytes},
                        GetParam()};
};

TEST_P(FullKeyTable, EndsItsAlarmWhileTheClusterIsIdle) {
    cluster.run_for(kept_ms - 1'000);
    EXPECT_TRUE(has_alarm());

    cluster.run_for(2'000);
    EXPECT_FALSE(has_alarm());
}

TEST_P(FullKeyTable, KeepsTheAgeOfItsKeysWhenTheLeaderOfAnIdleClusterChanges) {
    cluster.run_for(kept_ms - 1'000);
    cluster.kill(cluster.leader());
    cluster.leader();

    cluster.run_for(7'000);
    EXPECT_TRUE(put_with("new"));
}

TEST_P(FullKeyTable, CausesNoMoreCommandsOnceItHasShrunk) {
    cluster.run_for(kept_ms + 2'000);
    const auto applied = cluster.globals(cluster.leader()).slot.number;

    cluster.run_for(20'000);
    EXPECT_EQ(cluster.globals(cluster.leader()).slot.number, applied);
}

INSTANTIATE_TEST_SUITE_P(Levels, FullKeyTable,
                         ::testing::Values(statemachine::oldest_served_level,
                                           statemachine::newest_level));

}  // namespace
}  // namespace gavel::core
