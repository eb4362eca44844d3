// The leader's timers keep running while nothing can be chosen.

#include <gtest/gtest.h>

#include <chrono>

#include "tests/unit/core/core_cluster.h"

namespace gavel::core {
namespace {

void stall_followers(CoreCluster& cluster) {
    cluster.stalled_disks = {1, 2, 3};
    cluster.stalled_disks.erase(cluster.leader());
}

TEST(StalledDisks, TakeNoTimeFromASessionThatBeginsWithItsGrant) {
    CoreCluster cluster(3);
    const auto leader = cluster.leader();
    const auto holder = cluster.open_session(leader, 60'000);
    cluster.submit(leader, statemachine::AcquireLock{.name = "l", .session = holder});
    cluster.core(leader).submit(
        9'000, {.command = statemachine::AcquireLock{.name = "l", .wait = 500, .ttl = 1'000},
                .timeout = std::chrono::seconds(10)});
    cluster.run_for(100);

    stall_followers(cluster);
    cluster.submit(leader, statemachine::EndSession{holder}, 0);
    cluster.run_for(2'000);
    cluster.stalled_disks.clear();
    cluster.run_for(950);

    const auto granted = cluster.outcome<statemachine::LockGranted>(cluster.submitted.at(9'000));
    ASSERT_TRUE(granted);
    EXPECT_NE(cluster.core(leader).machine().holder("l", granted->session), nullptr);
    cluster.run_for(100);
    EXPECT_EQ(cluster.core(leader).machine().holder("l", granted->session), nullptr);
}

TEST(StalledDisks, ExpireNoSessionWhoseKeepAlivesArrive) {
    using Kind = paxos::LearnerMode::Kind;
    for (const auto mode : {paxos::LearnerMode{}, {Kind::broadcast}, {Kind::set, 2}}) {
        // The repeated keep-alives reach this limit.
        CoreCluster cluster(3, mode, {.keep_alives = 6});
        const auto leader = cluster.leader();
        const auto kept = cluster.open_session(leader, 1'000);
        const auto abandoned = cluster.open_session(leader, 1'000);

        stall_followers(cluster);
        cluster.submit(leader, put("open", ""), 0);
        for (std::uint64_t ticket = 9'000; ticket < 9'006; ++ticket) {
            cluster.core(leader).keep_alive(ticket, kept, 5'000);
            cluster.run_for(300);
        }
        cluster.stalled_disks.clear();
        cluster.run_for(50);

        EXPECT_NE(cluster.core(leader).machine().session(kept), nullptr);
        EXPECT_EQ(cluster.core(leader).machine().session(abandoned), nullptr);
    }
}

}  // namespace
}  // namespace gavel::core
