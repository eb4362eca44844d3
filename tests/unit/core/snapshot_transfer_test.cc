#include "core/snapshot/snapshot_transfer.h"

#include <gmock/gmock.h>

#include "tests/unit/core/core_parts.h"

namespace gavel::core {
namespace {

using SnapshotTransferTest = CoreParts;

TEST_F(SnapshotTransferTest, AChangeOfNeedIsReportedOnce) {
    EXPECT_FALSE(snapshots.update_need());
    snapshots.fetch_from(peer2);
    EXPECT_EQ(take_sent<proto::SnapshotAsk>(peer2).size(), 1U);
    EXPECT_TRUE(snapshots.update_need());
    EXPECT_TRUE(snapshots.is_needed());
    EXPECT_FALSE(snapshots.update_need());
}

TEST_F(SnapshotTransferTest, AnEmptyMemberFetchesFromAFollowerAndLearnsAgainIfThatStalls) {
    const paxos::Heartbeat far_ahead{{1, peer2}, 0, {limits.replayed + 1}};
    context.replica.step(paxos::Received{{peer2, far_ahead}});
    peers.record_incarnation(peer3, 77);
    snapshots.fetch_if_faster();
    EXPECT_EQ(take_sent<proto::SnapshotAsk>(peer3).size(), 1U);
    EXPECT_TRUE(snapshots.suspends_learning());
    advance(1'000);
    EXPECT_FALSE(snapshots.suspends_learning());
}

}  // namespace
}  // namespace gavel::core
