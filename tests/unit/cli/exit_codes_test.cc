#include <gmock/gmock.h>

#include "cli/client/client.h"
#include "cli/exit_code.h"
#include "tests/unit/cli/fake_server.h"
#include "tests/unit/cli/run.h"

namespace gavel::cli {
namespace {

using namespace std::chrono_literals;
using test::FakeReply;
using test::FakeRequest;
using test::FakeServer;
using test::problem;
using test::run;
using testing::HasSubstr;

FakeServer::Handler always(const FakeReply& reply) {
    return [reply](const FakeRequest&) { return reply; };
}

TEST(ExitCodes, AreDistinctOnlyOnRequest) {
    const std::vector<std::pair<FakeReply, int>> cases{
        {problem(400, "bad-name"), exit_invalid},
        {problem(507, "quota-exceeded"), exit_limit},
        {problem(403, "forbidden"), exit_denied},
        {problem(412, "precondition-failed"), exit_conflict},
        {problem(404, "key-not-found"), exit_not_found},
        {problem(404, "not-found"), exit_error}};
    for (const auto& [reply, code] : cases) {
        const FakeServer server(always(reply));

        EXPECT_EQ(run({"rm", "a"}, {server.endpoint()}).code, exit_error);
        EXPECT_EQ(run({"--exit-codes=distinct", "rm", "a"}, {server.endpoint()}).code, code);
    }
    EXPECT_EQ(run({"--exit-codes=distinct", "put", "a", "b"}, {test::closed_endpoint()}).code,
              exit_unavailable);
}

TEST(ExitCodes, DoNotTakeAnotherServerForAMissingKey) {
    const FakeServer server(always({.status = 404, .body = "<html>", .is_member = false}));

    const auto ran = run({"--exit-codes=distinct", "get", "a"}, {server.endpoint()});

    EXPECT_EQ(ran.code, exit_unavailable);
    EXPECT_THAT(ran.err, HasSubstr(server.endpoint().url() +
                                   ": the server at this address is not a Gavel member"));
}

TEST(ExitCodes, ReportAWriteThatMayHaveBeenApplied) {
    const FakeServer server(always({.hang_up = true}));
    Client client({server.endpoint()});

    const auto write = client.call({.method = "PUT", .needs_key = true, .patience = 100ms});
    const auto read = client.call({.patience = 100ms});

    EXPECT_EQ(distinct_exit_code(write.error()), exit_in_doubt);
    EXPECT_EQ(distinct_exit_code(read.error()), exit_unavailable);
}

TEST(ExitCodes, DoNotBelieveAProxyThatNothingWasDone) {
    const FakeServer proxy(always({.status = 503, .body = "<html>", .is_member = false}));

    const auto write =
        Client({proxy.endpoint()}).call({.method = "PUT", .needs_key = true, .patience = 100ms});

    EXPECT_EQ(distinct_exit_code(write.error()), exit_in_doubt);
}

TEST(FailedCall, ReportsAMembersErrorRatherThanTheLastOne) {
    const FakeServer member(always(problem(503, "no-leader", {}, true)));
    const FakeServer silent(always({.silent = true}));
    Client client({member.endpoint(), test::closed_endpoint(), silent.endpoint()});

    const auto answer = client.call({.target = "/", .attempt_limit = 2s, .patience = 1s});

    EXPECT_EQ(answer.error().code, "no-leader");
}

}  // namespace
}  // namespace gavel::cli
