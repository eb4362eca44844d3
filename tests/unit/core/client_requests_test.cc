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

    void enable_access() {
        execute_command(statemachine::RaiseLevel{statemachine::newest_level,
                                                 context.globals().epochs.back().number});
        context.machine.apply(context.machine.slot().next(),
                              {.command = statemachine::ChangeAccess{statemachine::EnableAccess{}},
                               .caller = at_socket});
    }
    // Returns whether the command was started, and neither rejected nor queued.
    bool starts(statemachine::Command command, const statemachine::Caller& caller) {
        const std::size_t before = requests.pending();
        requests.submit(++last_ticket,
                        {.command = std::move(command), .timeout = ten_seconds, .caller = caller});
        return requests.pending() > before;
    }

    const statemachine::Caller at_socket{.by = statemachine::Caller::By::socket};
    std::uint64_t last_ticket = 0;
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
    requests.on_applied(entry, context.machine.apply(Slot{1}, entry), 0);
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

TEST_F(ClientRequestsTest, AnOperatorHasAReserveAboveTheLimitOfPendingCommands) {
    limits.submissions = limits.operator_reserve = 1;
    const statemachine::OpenSession open{.ttl = 1'000};
    ASSERT_TRUE(starts(open, {}));
    EXPECT_FALSE(starts(open, at_socket)) << "without access control there are no operators";
    enable_access();

    EXPECT_FALSE(starts(open, {}));
    EXPECT_TRUE(starts(open, at_socket));
    EXPECT_FALSE(starts(open, at_socket));
}

TEST_F(ClientRequestsTest, AnOperatorHasAReserveAboveTheLimitOfWaits) {
    limits.waits = 0;
    enable_access();
    const statemachine::AcquireLock wait{.name = "l", .wait = 1'000, .ttl = 1'000};

    EXPECT_FALSE(starts(wait, {}));
    EXPECT_TRUE(starts(wait, at_socket));
}

TEST_F(ClientRequestsTest, AnOperatorsRevocationDoesNotQueueBehindExpensiveCommands) {
    enable_access();
    for (int i = 0; i < 40; ++i) {
        const statemachine::SetIdentity set{{.name = "i" + std::to_string(i)}};
        context.machine.apply(context.machine.slot().next(),
                              {.command = statemachine::ChangeAccess{set}, .caller = at_socket});
    }
    const statemachine::PutKey large{.key = "k", .value = Bytes(std::string(1U << 20U, 'v'))};
    while (starts(large, {})) {
    }
    const statemachine::ChangeAccess revoke{statemachine::RemoveIdentity{"i0"}};

    EXPECT_FALSE(starts(revoke, {}));
    EXPECT_TRUE(starts(revoke, at_socket));
}

}  // namespace
}  // namespace gavel::core
