#include "core/requests/client_requests.h"

#include <gmock/gmock.h>

#include "tests/unit/core/core_parts.h"

namespace gavel::core {
namespace {

class ClientRequestsTest : public CoreParts {
protected:
    void submit(std::uint64_t ticket) {
        requests.submit(
            ticket, {.command = statemachine::OpenSession{.ttl = 1'000}, .timeout = ten_seconds});
    }
    Failure::Kind take_failure() {
        return std::get<Failure>(take_answers<Turn::Submitted>().at(0).result).kind;
    }

    ClientRequests requests{context, proposals, waits, turn};
};

TEST_F(ClientRequestsTest, ResendsACommandEverySecondUntilItIsExecuted) {
    follow(peer2);
    submit(7);
    const Bytes sent = take_sent<proto::Forward>(peer2).at(0).entry;
    advance(999);
    requests.resend();
    EXPECT_TRUE(turn.at_once.empty());
    advance(1);
    requests.resend();
    EXPECT_EQ(take_sent<proto::Forward>(peer2).size(), 1U);

    const statemachine::Entry entry = proto::decode_entry(sent.view()).value();
    requests.on_applied(entry, context.machine.apply(1, entry), 0);
    EXPECT_EQ(take_answers<Turn::Submitted>().at(0).ticket, 7U);
    EXPECT_EQ(requests.pending(), 0U);
}

TEST_F(ClientRequestsTest, AnOutcomeIsUnknownOnlyIfTheCommandWasSent) {
    submit(7);
    advance(10'000);
    requests.expire(expiry());
    EXPECT_EQ(take_failure(), Failure::Kind::no_leader);

    follow(peer2);
    submit(8);
    advance(10'000);
    requests.expire(expiry());
    EXPECT_EQ(take_failure(), Failure::Kind::outcome_unknown);
}

TEST_F(ClientRequestsTest, AClientDisplacesAFillerButNotAnotherClient) {
    limits.submissions = 1;
    requests.submit_filler(statemachine::PinMembers{}, ten_seconds);
    submit(7);
    EXPECT_TRUE(turn.answers.empty());
    submit(8);
    EXPECT_EQ(take_failure(), Failure::Kind::overloaded);
}

}  // namespace
}  // namespace gavel::core
