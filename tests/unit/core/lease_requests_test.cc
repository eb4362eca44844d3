#include "core/requests/lease_requests.h"

#include <gmock/gmock.h>

#include "tests/unit/core/core_parts.h"

namespace gavel::core {
namespace {

class LeaseRequestsTest : public CoreParts {
protected:
    LeaseRequests requests{context, reads, timers, turn};
};

TEST_F(LeaseRequestsTest, TheLeaderRespondsToAKeepAliveOnlyAfterItsConfirmation) {
    const auto session = open_session();
    lead();
    requests.keep_alive(7, session, 1'000, {});
    requests.serve_confirmed();
    EXPECT_TRUE(turn.answers.empty());

    EXPECT_FALSE(requests.on_confirmed({.read = 2}));
    EXPECT_TRUE(requests.on_confirmed({.read = 1}));
    requests.serve_confirmed();
    EXPECT_TRUE(std::get<KeptAlive>(take_answers<Turn::KeptAlive>().at(0).result).found);
}

TEST_F(LeaseRequestsTest, AFollowerResendsAKeepAliveThatReachedNoLeader) {
    follow(peer2);
    requests.keep_alive(7, 1, 1'000, {});
    const std::uint64_t number = take_sent<proto::KeepAlive>(peer2).at(0).number;
    requests.receive(peer2,
                     proto::KeepAliveAnswer{number, proto::KeepAliveAnswer::Verdict::not_leader});
    EXPECT_TRUE(turn.answers.empty());
    advance(200);
    requests.resend();
    EXPECT_EQ(take_sent<proto::KeepAlive>(peer2).at(0).number, number);
}

TEST_F(LeaseRequestsTest, ADeposedLeaderReportsNoLeases) {
    const auto session = open_session();
    lead();
    requests.receive(peer2, proto::LeasesAsk{1, {session}});
    requests.on_term_ended();
    EXPECT_TRUE(take_sent<proto::LeasesAnswer>(peer2).at(0).leases.empty());
    EXPECT_EQ(context.replica.reads_waiting(), 0U);
}

}  // namespace
}  // namespace gavel::core
