// These scenarios check what the disk policy does to a cluster. No member starts an election by
// itself, so every change of leader is a transfer.

#include <gtest/gtest.h>

#include "tests/simulation/scenarios/scripted_cluster.h"

namespace gavel::scenarios {
namespace {

class FaultyDisk : public testing::Test {
protected:
    FaultyDisk() : cluster({.voters = {1, 2, 3}}) {}

    void SetUp() override {
        ASSERT_TRUE(cluster.elect(1));
        ASSERT_TRUE(cluster.write(1));
        cluster.run_for(time_to_yield_ms);
    }

    bool another_takes_over() {
        return cluster.run_until([this] { return cluster.leads(2) || cluster.leads(3); },
                                 time_to_yield_ms);
    }

    static constexpr std::uint64_t time_to_yield_ms = 2 * core::Core::held_back_ms_max;
    ScriptedCluster cluster;
};

TEST_F(FaultyDisk, AFullLeaderHandsOverAndTheOthersGoOn) {
    cluster.observe_disk(1, {.log_waits_for_space = true});

    ASSERT_TRUE(another_takes_over());
    EXPECT_TRUE(cluster.write(2));
}

TEST_F(FaultyDisk, AFullFollowerCastsNoVote) {
    cluster.observe_disk(2, {.log_waits_for_space = true});
    cluster.run_for(100);
    ASSERT_TRUE(cluster.write(1));

    cluster.freeze_disk(3);
    EXPECT_FALSE(cluster.write(1));
}

TEST_F(FaultyDisk, ALeaderWhoseLogIsTooSlowHandsOver) {
    cluster.observe_disk(1, {.log_is_overloaded = true});

    EXPECT_TRUE(another_takes_over());
}

TEST_F(FaultyDisk, AStalledFollowerIsNotChosenAsTheSuccessor) {
    cluster.observe_disk(2, {.log_is_stalled = true});
    cluster.run_for(100);

    cluster.core(1).begin_shutdown();

    ASSERT_TRUE(another_takes_over());
    EXPECT_TRUE(cluster.leads(3));
}

}  // namespace
}  // namespace gavel::scenarios
