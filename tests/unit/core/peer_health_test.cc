#include "core/membership/peer_health.h"

#include <gmock/gmock.h>

#include "tests/unit/core/core_parts.h"

namespace gavel::core {
namespace {

using PeerHealthTest = CoreParts;

TEST_F(PeerHealthTest, APeerIsInTouchForASecondAfterItsLastMessage) {
    EXPECT_FALSE(peers.is_in_touch(peer2));
    peers.record_contact(peer2);
    advance(1'000);
    EXPECT_TRUE(peers.is_in_touch(peer2));
    advance(1);
    EXPECT_FALSE(peers.is_in_touch(peer2));
}

TEST_F(PeerHealthTest, TheMajorityIsLostOnlyWhileAllOtherVotersAreOverdue) {
    EXPECT_FALSE(peers.lacks_majority());
    advance(PeerHealth::overdue_ms + 1);
    EXPECT_TRUE(peers.lacks_majority());
    peers.record_contact(peer3);
    EXPECT_FALSE(peers.lacks_majority());
}

TEST_F(PeerHealthTest, APeerBehindTheStartOfTheLogNeedsASnapshot) {
    peers.on_log_cut({100});
    peers.record_report(peer2, {.applied = 98});
    peers.record_report(peer3, {.applied = 99});
    EXPECT_TRUE(peers.needs_snapshot(peer2));
    EXPECT_FALSE(peers.needs_snapshot(peer3));
}

TEST_F(PeerHealthTest, TheLogIsKeptOnlyForPeersThatReportedRecently) {
    context.durable_slot = {1'000};
    peers.record_report(peer2, {.durable = 700});
    peers.record_report(peer3, {.durable = 950});
    EXPECT_EQ(peers.settled().number, 950U);
    EXPECT_EQ(peers.cut_point(100, {}).number, 700U);
    advance(10'001);
    EXPECT_EQ(peers.cut_point(100, {}).number, 900U);
}

}  // namespace
}  // namespace gavel::core
