#include "net/http_client.h"

#include <gmock/gmock.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "cli/client/credentials.h"
#include "tests/unit/cli/fake_server.h"

namespace gavel::cli {
namespace {

Result<net::HttpResponse, net::HttpFailure> fetch_with(const net::HttpOptions& options,
                                                       const Endpoint& endpoint) {
    return net::HttpClient(options).send(http_server_of(endpoint), {.target = "/"});
}

TEST(HttpClient, AcceptsASuccessWithoutARevisionOnlyIfConfiguredTo) {
    const test::FakeServer server(
        [](const test::FakeRequest&) { return test::FakeReply{.is_member = false}; });

    EXPECT_TRUE(fetch_with({.requires_revision = false}, server.endpoint()));
    const auto rejected = fetch_with({}, server.endpoint());
    ASSERT_FALSE(rejected);
    EXPECT_TRUE(rejected.error().was_answered);
}

TEST(HttpClient, RejectsABodyAboveTheConfiguredLimit) {
    const test::FakeServer server(
        [](const test::FakeRequest&) { return test::FakeReply{.body = "12345"}; });

    EXPECT_TRUE(fetch_with({.body_bytes_max = 5}, server.endpoint()));
    EXPECT_FALSE(fetch_with({.body_bytes_max = 4}, server.endpoint()));
}

TEST(HttpClient, ReportsWhetherAFailedRequestWasSent) {
    const test::FakeServer server(
        [](const test::FakeRequest&) { return test::FakeReply{.hang_up = true}; });

    const auto broken = fetch_with({}, server.endpoint());
    ASSERT_FALSE(broken);
    EXPECT_TRUE(broken.error().was_sent);
    const auto refused = fetch_with({}, test::closed_endpoint());
    ASSERT_FALSE(refused);
    EXPECT_FALSE(refused.error().was_sent);
    EXPECT_EQ(refused.error().message, "cannot connect: " + refused.error().cause);
}

TEST(HttpClient, SendsNothingIfItIsAlreadyInterrupted) {
    const test::FakeServer server([](const test::FakeRequest&) { return test::FakeReply{}; });
    const int interrupt = ::eventfd(1, EFD_CLOEXEC);

    const auto response = fetch_with({.interrupt_fd = interrupt}, server.endpoint());
    ::close(interrupt);

    ASSERT_FALSE(response);
    EXPECT_EQ(response.error().kind, net::HttpFailure::Kind::interrupted);
    EXPECT_FALSE(response.error().was_sent);
}

}  // namespace
}  // namespace gavel::cli
