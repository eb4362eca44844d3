#include "core/membership/report_exchange.h"

#include <gmock/gmock.h>

#include "tests/unit/core/core_parts.h"

namespace gavel::core {
namespace {

class ReportExchangeTest : public CoreParts {
protected:
    ReportExchange exchange{context, snapshots, peers, upgrade, cluster_clock, comparison, turn};
};

TEST_F(ReportExchangeTest, ReportsOnceASecondUnlessThereIsNews) {
    exchange.send_if_due();
    EXPECT_FALSE(take_sent<proto::MemberReport>(peer2).at(0).lacks_room);
    advance(PeerHealth::report_every_ms - 1);
    exchange.send_if_due();
    EXPECT_TRUE(turn.at_once.empty());

    context.health.overloaded = true;
    exchange.make_due();
    exchange.send_if_due();
    EXPECT_TRUE(take_sent<proto::MemberReport>(peer2).at(0).lacks_room);
}

TEST_F(ReportExchangeTest, RepliesOnlyToAFormerMemberAndNotToEachOfItsReports) {
    const paxos::MemberId former{9};
    exchange.receive(peer2, proto::MemberReport{});
    EXPECT_TRUE(turn.at_once.empty());
    exchange.receive(former, proto::MemberReport{});
    exchange.receive(former, proto::MemberReport{});
    EXPECT_EQ(take_sent<proto::MemberReport>(former).size(), 1U);
}

}  // namespace
}  // namespace gavel::core
