#include <gtest/gtest.h>

#include "tests/unit/core/core_cluster.h"

namespace gavel::core {
namespace {

struct StoppingLeader : testing::Test {
    StoppingLeader() { cluster.run_for(1'000); }

    std::uint16_t leader_after_its_stop(std::uint64_t wait_ms) {
        cluster.core(leader).begin_shutdown();
        cluster.run_for(wait_ms);
        return cluster.leader();
    }

    CoreCluster cluster{3};
    std::uint16_t leader = cluster.leader();
    std::uint16_t first = leader == 1 ? 2 : 1;  // The two followers are equally good successors.
    std::uint16_t second = leader == 3 ? 2 : 3;
};

TEST_F(StoppingLeader, SkipsAMemberThatHasJustDied) {
    cluster.kill(first);
    cluster.core(leader).peer_died({first});

    EXPECT_EQ(leader_after_its_stop(50), second);
}

TEST_F(StoppingLeader, ConsidersAMemberThatHasReconnected) {
    cluster.core(leader).peer_died({first});
    cluster.core(leader).connected({first});

    EXPECT_EQ(leader_after_its_stop(50), first);
}

TEST_F(StoppingLeader, SkipsAMemberThatIsNotReady) {
    cluster.core(leader).on_readiness({first}, false);

    EXPECT_EQ(leader_after_its_stop(50), second);
}

TEST_F(StoppingLeader, TriesTheNextMemberWhenOneStartsNoElection) {
    cluster.cut_off(first);

    EXPECT_EQ(leader_after_its_stop(600), second);
}

TEST_F(StoppingLeader, TransfersALeadershipThatItGainedDuringItsShutdown) {
    cluster.core(first).begin_shutdown();
    cluster.core(first).on_readiness({leader}, false);
    ASSERT_EQ(leader_after_its_stop(50), first);

    cluster.run_for(600);

    EXPECT_EQ(cluster.leader(), second);
}

TEST_F(StoppingLeader, HandsOverOnlyOnceWhenAllStop) {
    cluster.core(first).begin_shutdown();
    for (const std::uint16_t other : {leader, second})
        cluster.core(first).on_readiness({other}, false);

    EXPECT_EQ(leader_after_its_stop(2'000), first);
}

}  // namespace
}  // namespace gavel::core
