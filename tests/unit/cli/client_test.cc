#include "cli/client/client.h"

#include <gmock/gmock.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "cli/client/credentials.h"
#include "tests/unit/cli/fake_server.h"

namespace gavel::cli {
namespace {

using std::chrono::milliseconds;
using test::closed_endpoint;
using test::FakeReply;
using test::FakeRequest;
using test::FakeServer;
using test::problem;
using testing::HasSubstr;

TEST(Client, KeepsItsConnectionBetweenCalls) {
    FakeServer server([](const FakeRequest&) { return test::FakeReply{.body = "{\"a\":1}"}; });
    Client client({server.endpoint()});

    EXPECT_EQ(client.call({.target = "/v1/status"})->body, "{\"a\":1}");
    EXPECT_EQ(client.call({.target = "/v1/status"})->body, "{\"a\":1}");

    EXPECT_EQ(server.connections(), 1);
    EXPECT_EQ(server.requests()[0].headers.at("host"), server.endpoint().authority());
}

TEST(Client, GoesToTheNextEndpointWhenNobodyListens) {
    FakeServer server([](const FakeRequest&) { return test::FakeReply{}; });
    Client client({closed_endpoint(), server.endpoint()});

    EXPECT_TRUE(client.call({.target = "/v1/status"}));
    EXPECT_TRUE(client.call({.target = "/v1/status"}));

    EXPECT_EQ(server.requests().size(), 2u);
}

TEST(Client, GoesToTheNextEndpointWhenAMemberHangsUpOrIsSilentOrHasNoLeader) {
    FakeServer hangs_up([](const FakeRequest&) { return test::FakeReply{.hang_up = true}; });
    FakeServer silent([](const FakeRequest&) { return test::FakeReply{.silent = true}; });
    FakeServer no_leader([](const FakeRequest&) { return problem(503, "no-leader", "", true); });
    FakeServer good([](const FakeRequest&) { return test::FakeReply{.body = "{\"good\":1}"}; });
    Client client({hangs_up.endpoint(), silent.endpoint(), no_leader.endpoint(), good.endpoint()});

    const auto answer = client.call({.target = "/", .attempt_limit = milliseconds{200}});

    EXPECT_EQ(answer->body, "{\"good\":1}");
}

TEST(Client, KeepsTheIdempotencyKeyOverTheRetriesOfOneCallOnly) {
    FakeServer hangs_up([](const FakeRequest&) { return test::FakeReply{.hang_up = true}; });
    FakeServer good([](const FakeRequest&) { return test::FakeReply{}; });
    Client client({hangs_up.endpoint(), good.endpoint()});
    const Call put{.method = "PUT", .target = "/v1/config/a", .body = "1", .needs_key = true};

    ASSERT_TRUE(client.call(put));
    ASSERT_TRUE(client.call(put));

    const auto first = hangs_up.requests()[0].headers.at("idempotency-key");
    EXPECT_EQ(good.requests()[0].headers.at("idempotency-key"), first);
    EXPECT_NE(good.requests()[1].headers.at("idempotency-key"), first);
}

TEST(Client, RepeatsAWriteWhoseOutcomeIsUnknownWithItsKey) {
    int calls = 0;
    FakeServer server([&calls](const FakeRequest&) {
        return ++calls == 1 ? problem(504, "outcome-unknown", "", true) : test::FakeReply{};
    });
    Client client({server.endpoint()});

    ASSERT_TRUE(client.call({.method = "PUT", .target = "/v1/config/a", .needs_key = true}));

    EXPECT_EQ(server.requests()[0].headers.at("idempotency-key"),
              server.requests()[1].headers.at("idempotency-key"));
}

TEST(Client, SendsAWriteAgainWithTheNextKeyWhenTheClusterProvesThatItDidNotRun) {
    int calls = 0;
    FakeServer server([&calls](const FakeRequest&) {
        return ++calls == 1 ? problem(422, "idempotency-key-expired", ",\"retained_ms\":600000")
                            : test::FakeReply{};
    });
    Client client({server.endpoint()});

    ASSERT_TRUE(client.call({.method = "PUT", .target = "/v1/config/a", .needs_key = true}));

    const auto first = server.requests()[0].headers.at("idempotency-key");
    ASSERT_TRUE(first.starts_with("gavel-seq.") && first.ends_with(".1.0")) << first;
    EXPECT_EQ(server.requests()[1].headers.at("idempotency-key"),
              first.substr(0, first.size() - 4) + ".2.1");
}

TEST(Client, FallsBackToAPlainKeyWhenTheClusterHidesItsRevision) {
    FakeServer server([](const FakeRequest& request) {
        if (!request.headers.at("idempotency-key").starts_with("gavel-seq."))
            return test::FakeReply{};
        auto refusal = problem(422, "idempotency-key-expired", ",\"retained_ms\":600000");
        refusal.is_member = false;
        refusal.headers = {{"Gavel-Revision", "0"}};
        return refusal;
    });
    Client client({server.endpoint()});

    EXPECT_TRUE(client.call({.method = "DELETE", .target = "/v1/sessions/s1", .needs_key = true}));
}

TEST(Client, ReportsAnUnknownOutcomeWhenTheClusterMayHaveForgottenTheWrite) {
    FakeServer server([](const FakeRequest&) {
        return problem(422, "idempotency-key-expired", ",\"retained_ms\":1");
    });
    Client client({server.endpoint()});

    const auto answer = client.call({.method = "PUT", .target = "/v1/config/a", .needs_key = true});

    EXPECT_EQ(answer.error().code, "outcome-unknown");
    EXPECT_EQ(server.requests().size(), 1U);
}

TEST(Client, DoesNotRepeatWhatOnlyTimeWillChange) {
    FakeServer server([](const FakeRequest&) { return problem(409, "lock-held", "", true); });
    Client client({server.endpoint()});

    EXPECT_EQ(client.call({.method = "PUT", .target = "/v1/locks/a"}).error().code, "lock-held");

    EXPECT_EQ(server.requests().size(), 1u);
}

TEST(Client, RepeatsACallOfUnknownOutcomeEvenIfTheServerCannotKnowThatItMay) {
    int calls = 0;
    FakeServer server([&calls](const FakeRequest&) {
        return ++calls == 1 ? problem(504, "outcome-unknown") : test::FakeReply{};
    });
    Client client({server.endpoint()});

    EXPECT_TRUE(client.call({.method = "PUT", .target = "/v1/locks/a"}));
}

TEST(Client, GivesUpAtOnceWhenNobodyListensAnywhere) {
    Client client({closed_endpoint(), closed_endpoint()});

    const auto answer = client.call({.target = "/", .patience = std::chrono::hours{1}});

    EXPECT_EQ(answer.error().code, "unreachable");
}

TEST(Client, GivesUpWhenItsPatienceIsUsedUp) {
    FakeServer server([](const FakeRequest&) { return problem(503, "no-leader", "", true); });
    Client client({server.endpoint()});

    const auto answer = client.call({.target = "/", .patience = milliseconds{300}});

    EXPECT_EQ(answer.error().code, "no-leader");
    EXPECT_GT(server.requests().size(), 1u);
}

TEST(Client, GivesUpInTimeHoweverManyEndpointsAreSilent) {
    const auto silence = [](const FakeRequest&) { return test::FakeReply{.silent = true}; };
    FakeServer one(silence);
    FakeServer two(silence);
    FakeServer three(silence);
    Client client({one.endpoint(), two.endpoint(), three.endpoint()});

    const auto answer = client.call(
        {.target = "/", .attempt_limit = milliseconds{200}, .patience = milliseconds{300}});

    EXPECT_EQ(answer.error().code, "timed-out");
    EXPECT_EQ(two.requests().size(), 1u);
    EXPECT_EQ(three.requests().size(), 0u);
}

TEST(Client, DoesNotRepeatWhatTheServerDecided) {
    FakeServer server([](const FakeRequest&) { return problem(412, "precondition-failed"); });
    Client client({server.endpoint(), closed_endpoint()});

    const auto answer = client.call({.method = "PUT", .target = "/v1/config/a"});

    EXPECT_EQ(answer.error().status, 412);
    EXPECT_EQ(describe(answer.error()), "precondition-failed: it is so (request r-1)");
    EXPECT_EQ(server.requests().size(), 1u);
}

FakeServer another_server(int status) {
    return FakeServer(
        [status](const FakeRequest&) { return FakeReply{.status = status, .is_member = false}; });
}

TEST(Client, GoesToTheNextEndpointWhenAnotherServerRefuses) {
    FakeServer member([](const FakeRequest&) { return FakeReply{}; });
    for (const int status : {401, 404, 429, 500}) {
        auto other = another_server(status);
        EXPECT_TRUE(Client({other.endpoint(), member.endpoint()}).call({.target = "/"})) << status;
    }
}

TEST(Client, ShowsTheRefusalOfOtherServersAtOnceWhenNoEndpointIsAMember) {
    auto one = another_server(403);
    auto two = another_server(403);

    for (const Endpoint& first : {one.endpoint(), closed_endpoint()}) {
        const auto answer =
            Client({first, two.endpoint()}).call({.target = "/", .needs_key = true});
        ASSERT_FALSE(answer);
        EXPECT_EQ(answer.error().code, "http-403");
        EXPECT_FALSE(answer.error().was_in_doubt) << "nothing may have been done";
    }
    EXPECT_EQ(two.requests().size(), 2U);

    Client client({one.endpoint(), two.endpoint()});
    EXPECT_TRUE(client.attempt({.target = "/"}).error().retryable);
    EXPECT_FALSE(client.attempt({.target = "/"}).error().retryable) << "or a wait never ends";
}

TEST(Client, ShowsAnotherServersRefusalRatherThanThatNobodyListens) {
    auto other = another_server(401);

    const auto answer = Client({other.endpoint(), closed_endpoint()}).call({.target = "/"});

    EXPECT_EQ(answer.error().code, "http-401");
}

TEST(Client, SaysThatAWriteMayBeDoneWhenAProxyMayHavePassedItOn) {
    auto other = another_server(404);
    for (const int status : {200, 500, 504}) {
        auto proxy = another_server(status);
        const auto answer =
            Client({proxy.endpoint(), other.endpoint()}).call({.target = "/", .needs_key = true});
        EXPECT_THAT(answer.error().detail, HasSubstr("the write may have been applied")) << status;
    }
}

TEST(Client, AsksAnEndpointAgainWhereAnotherServerAnsweredLongAgo) {
    const auto foreign_at = [](int request) {
        return FakeServer([request, count = std::make_shared<int>()](const FakeRequest&) {
            return ++*count == request ? FakeReply{.status = 404, .is_member = false} : FakeReply{};
        });
    };
    auto one = foreign_at(1);
    auto two = foreign_at(2);
    Client client({one.endpoint(), two.endpoint()});

    EXPECT_TRUE(client.call({.target = "/"}));
    EXPECT_TRUE(client.call({.target = "/"}));
}

TEST(Client, TakesNoRedirectionForAnAnswer) {
    FakeServer server([](const FakeRequest&) { return FakeReply{.status = 302}; });

    const auto answer = Client({server.endpoint()}).call({.target = "/v1/config/a"});

    ASSERT_FALSE(answer);
    EXPECT_EQ(answer.error().code, "http-302");
}

TEST(Client, PassesOverAnInterimAnswer) {
    FakeServer server([](const FakeRequest&) {
        return FakeReply{
            .status = 103,
            .body = "HTTP/1.1 200 OK\r\nGavel-Revision: 1\r\nContent-Length: 3\r\n\r\nval",
            .stream = true};
    });

    const auto answer = Client({server.endpoint()}).attempt({.target = "/v1/config/a"});

    ASSERT_TRUE(answer);
    EXPECT_EQ(answer->body, "val");
}

TEST(Client, KeepsNoEndlessLineOfAChunk) {
    FakeServer server([](const FakeRequest&) {
        return FakeReply{.body = "1;" + std::string(2 << 20, 'a'),
                         .stream = true,
                         .headers = {{"Transfer-Encoding", "chunked"}}};
    });

    const auto answer = Client({server.endpoint()}).attempt({.target = "/v1/config/a"});

    ASSERT_FALSE(answer);
    EXPECT_TRUE(answer.error().detail.ends_with("buffer overflow")) << answer.error().detail;
}

TEST(Client, TakesABodyOfAtMost256Mebibytes) {
    constexpr std::size_t most = 256U << 20;
    for (const bool has_no_length : {false, true}) {
        FakeServer server([has_no_length](const FakeRequest& request) {
            const std::size_t bytes = request.target == "/most" ? most : most + 1;
            return FakeReply{.body = std::string(bytes, 'a'), .stream = has_no_length};
        });
        const auto get = [&](const char* target) {
            return net::HttpClient().send(
                http_server_of(server.endpoint()),
                {.target = target, .time_limit = std::chrono::minutes{1}});
        };

        const auto whole = get("/most");
        ASSERT_TRUE(whole) << whole.error().message;
        EXPECT_EQ(whole->body.size(), most);
        const auto beyond = get("/beyond");
        ASSERT_FALSE(beyond);
        EXPECT_THAT(beyond.error().message, HasSubstr("body limit exceeded"));
    }
}

TEST(Client, StopsReadingTheRefusalOfAStreamAfterAMebibyte) {
    FakeServer server([](const FakeRequest&) {
        return FakeReply{.status = 500, .body = std::string(2U << 20, 'a')};
    });

    const auto answer = net::HttpClient().stream(http_server_of(server.endpoint()), {.target = "/"},
                                                 [](std::string_view) { return true; });

    ASSERT_TRUE(answer);
    EXPECT_GE(answer->body.size(), 1U << 20);
    EXPECT_LT(answer->body.size(), (1U << 20) + (64U << 10));  // The last read is kept whole.
}

TEST(Client, IsInterruptedInTheMiddleOfACall) {
    const int interrupt = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    {
        FakeServer server([interrupt](const FakeRequest&) {
            ::eventfd_write(interrupt, 1);
            return test::FakeReply{.silent = true};
        });
        Client client({server.endpoint()}, interrupt);

        const auto answer = client.call({.target = "/", .attempt_limit = std::chrono::minutes{5}});

        EXPECT_EQ(answer.error().code, "interrupted");
        EXPECT_FALSE(client.pause(std::chrono::minutes{5}));
    }
    ::close(interrupt);  // The server has let go of it.
}

TEST(Client, StreamsABodyAndStopsWhenToldTo) {
    FakeServer server([](const FakeRequest&) {
        return test::FakeReply{
            .body = "piece", .content_type = "text/event-stream", .stream = true};
    });
    Client client({server.endpoint()});
    std::string received;

    const auto answer = client.stream({.target = "/v1/watch"}, [&](std::string_view piece) {
        received += piece;
        return received.size() < 5;
    });

    EXPECT_TRUE(answer);
    EXPECT_EQ(received, "piece");
}

TEST(Client, ReadsTheProblemWhenAStreamIsRefused) {
    FakeServer server([](const FakeRequest&) { return problem(410, "compacted"); });
    Client client({server.endpoint()});

    const auto answer = client.stream({.target = "/v1/watch"}, [](std::string_view) {
        ADD_FAILURE() << "a problem is no part of the stream";
        return true;
    });

    EXPECT_EQ(answer.error().code, "compacted");
}

// A proxy says so of a member that is silent; another one may answer.
TEST(Failure, OfAProxyWhoseMemberIsSilentMayPass) {
    EXPECT_TRUE(failure_of({.status = 504, .body = "<html>Gateway Time-out"}).retryable);
    EXPECT_FALSE(failure_of({.status = 500, .body = "<html>"}).retryable);
}

TEST(Failure, IsOneLineWithWhatEverSentIt) {
    const auto failure = failure_of(
        {.status = 502, .headers = {{"x-request-id", "r-9"}}, .body = "<html>\nBad Gateway"});

    EXPECT_EQ(describe(failure), "http-502 (request r-9)");
    EXPECT_TRUE(failure.retryable);
    EXPECT_THAT(describe({.code = "a", .detail = "b\nc"}), HasSubstr("b\\nc"));
}

}  // namespace
}  // namespace gavel::cli
