#include <gmock/gmock.h>

#include <string>
#include <thread>
#include <vector>

#include "tests/unit/api/running.h"

namespace gavel::api {
namespace {

using namespace std::chrono_literals;
using ::testing::AllOf;
using ::testing::EndsWith;
using testing::eventually;
using testing::get;
using ::testing::HasSubstr;
using testing::metric;
using testing::put;
using testing::RawClient;
using testing::Running;
using ::testing::StartsWith;

// The response has 6 MiB, which is more than the kernel buffers for a client that does not read.
std::string large_list_of(Running& running) {
    running.gateway.put("large", std::string(1U << 20U, '\1'));
    return get("/v1/config?prefix=large");
}

bool holds_a_response(Running& running) {
    return metric(running, "gavel_http_answer_bytes") != "0";
}

TEST(SlowClient, GetsItsWholeResponseWhileItKeepsReading) {
    Running running(ServerOptions{.write_time = 1s});
    auto client = running.client();
    client.send(large_list_of(running));

    for (int piece = 0; piece < 100 && client.read_some(); ++piece) {
        std::this_thread::sleep_for(25ms);  // pace
    }

    EXPECT_TRUE(client.read_response().ends_with("}"));
}

TEST(SlowClient, IsDisconnectedWhenItReadsNothing) {
    Running running(ServerOptions{.write_time = 1s});
    auto client = running.client();
    client.send(large_list_of(running));
    EXPECT_THAT(client.read_until("\r\n"), StartsWith("HTTP/1.1 200"));

    ASSERT_TRUE(eventually([&] { return !holds_a_response(running); }));

    EXPECT_LT(client.read_to_end().size(), 6U << 20U);
}

TEST(SlowClient, GetsANewTimeoutForEachPartOfABody) {
    Running running(ServerOptions{.body_time = 1s});
    auto client = running.client();
    const std::string request = put("/v1/config/a", std::string(1U << 20U, 'v'));

    for (std::size_t at = 0; at < request.size(); at += 16'384) {
        client.send(std::string_view(request).substr(at, 16'384));
        std::this_thread::sleep_for(30ms);  // pace
    }

    EXPECT_THAT(client.read_response(), StartsWith("HTTP/1.1 201"));
}

TEST(HeavyClient, ThatReadsNothingBlocksOnlyLargeResponses) {
    Running running(ServerOptions{.answers_bytes_max = 1U << 20U, .pressed_time = 1h});
    const std::string list = large_list_of(running);
    auto heavy = running.client();
    heavy.send(list);
    heavy.read_until("\r\n");

    EXPECT_THAT(running.client().ask(list),
                AllOf(StartsWith("HTTP/1.1 503"), HasSubstr("Retry-After: 1")));
    EXPECT_THAT(running.client().ask(get("/v1/config?keys_only=true")), StartsWith("HTTP/1.1 200"));

    heavy.hang_up();
    EXPECT_TRUE(eventually([&] { return !holds_a_response(running); }));
}

TEST(HeavyClient, ThatReadsNothingIsDisconnectedSoonWhenTheBudgetIsExhausted) {
    Running running(
        ServerOptions{.answers_bytes_max = 1U << 20U, .write_time = 1h, .pressed_time = 1s});
    auto heavy = running.client();
    heavy.send(large_list_of(running));
    heavy.read_until("\r\n");

    ASSERT_TRUE(eventually([&] { return !holds_a_response(running); }));

    EXPECT_LT(heavy.read_to_end().size(), 6U << 20U);
}

// The two bodies together exceed the budget, but neither does alone.
std::vector<RawClient> stall_two_bodies(Running& running) {
    const std::string request = put("/v1/config/a", std::string(1U << 20U, 'v'));
    std::vector<RawClient> clients;
    for (std::size_t count = 1; count <= 2; ++count) {
        clients.push_back(running.client());
        clients.back().send(std::string_view(request).substr(0, 200'000));
    }
    return clients;
}

TEST(HeavyClient, ThatStallsInABodyBlocksOnlyLargeRequests) {
    Running running(ServerOptions{.bodies_bytes_max = 390'000, .pressed_time = 1h});
    const auto stalled = stall_two_bodies(running);
    const std::string large = put("/v1/config/b", std::string(300'000, 'v'));

    EXPECT_TRUE(
        eventually([&] { return running.client().ask(large).starts_with("HTTP/1.1 503"); }));
    EXPECT_THAT(running.client().ask(put("/v1/config/c", "v")), StartsWith("HTTP/1.1 201"));
}

TEST(HeavyClient, ThatStallsInABodyIsDisconnectedSoonWhenTheBudgetIsExhausted) {
    Running running(
        ServerOptions{.bodies_bytes_max = 190'000, .body_time = 1h, .pressed_time = 100ms});

    auto stalled = stall_two_bodies(running);

    EXPECT_THAT(stalled.front().read_response(), StartsWith("HTTP/1.1 408"));
}

TEST(HeavyClient, ThatWaitsForALockHoldsNothingOfTheBudget) {
    Running running(ServerOptions{.bodies_bytes_max = 290'000});
    running.client().ask(put("/v1/locks/a?ttl=1m", ""));
    auto waiter = running.client();
    waiter.send(put("/v1/locks/a?ttl=1m&wait=1m", '{' + std::string(295'000, ' ') + '}'));
    running.client().ask(put("/v1/config/b", "v"));
    const auto waits = [&] { return metric(running, "gavel_http_waiting") == "1"; };
    ASSERT_TRUE(eventually(waits));

    EXPECT_THAT(running.client().ask(put("/v1/config/b", std::string(280'000, 'v'))),
                StartsWith("HTTP/1.1 200"));
}

TEST(ManyWatchers, EachGetEveryChangeInOrderThoughMostWritesAreQueued) {
    Running running;
    std::vector<RawClient> watchers;
    for (int i = 0; i < 200; ++i) {
        watchers.push_back(running.client());
        watchers.back().send(get("/v1/watch?key=a"));
        watchers.back().read_until("\r\n\r\n");
    }

    for (int i = 1; i <= 20; ++i) running.gateway.put("a", "<" + std::to_string(i) + ">");

    for (auto& watcher : watchers) {
        for (int i = 1; i <= 20; ++i) {
            ASSERT_THAT(watcher.read_until(">"), EndsWith("<" + std::to_string(i) + ">"));
        }
    }
}

}  // namespace
}  // namespace gavel::api
