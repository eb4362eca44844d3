#include "cli/client/destination.h"

#include <gmock/gmock.h>

#include <atomic>
#include <memory>

#include "cli/client/client.h"
#include "cli/client/credentials.h"
#include "tests/unit/cli/fake_server.h"
#include "tests/unit/cli/run.h"

namespace gavel::cli {
namespace {

using test::FakeReply;
using test::FakeRequest;
using test::FakeServer;

constexpr const char* our_fingerprint = "0123abcd";

FakeReply from_cluster(const std::string& fingerprint, FakeReply reply = {}) {
    reply.headers["Gavel-Cluster"] = fingerprint;
    return reply;
}

// A member without a leader that names another one.
FakeServer::Handler advertising(const std::string& url) {
    FakeReply reply = from_cluster(our_fingerprint, test::problem(503, "no-leader", "", true));
    reply.headers["Gavel-Endpoints"] = "t1 " + url;
    return [reply](const FakeRequest&) { return reply; };
}

Client client_with_view(std::vector<Endpoint> endpoints) {
    const auto view = std::make_shared<ClusterView>("", true);
    const auto credentials = std::make_shared<Credentials>(TlsFiles{});
    credentials->token().pin("secret");
    for (Endpoint& endpoint : endpoints) {
        endpoint.cluster = view;
        endpoint.credentials = credentials;
    }
    return Client(std::move(endpoints));
}

std::vector<std::string> urls_after(const std::string& configured,
                                    const std::vector<std::string>& lists) {
    ClusterView view("", true);
    const Endpoint endpoint = *parse_endpoint(configured);
    for (const std::string& list : lists)
        view.observe(endpoint,
                     {.headers = {{"gavel-cluster", our_fingerprint}, {"gavel-endpoints", list}}});
    std::vector<std::string> urls;
    for (const Endpoint& each : view.candidates({endpoint})) urls.push_back(each.url());
    return urls;
}

TEST(ClusterView, KeepsTheConfiguredEndpointsFirstAndReplacesTheAdvertisedOnes) {
    EXPECT_THAT(urls_after("http://a:1", {"t1 http://b:1", "t2 http://c:1 http://a:1"}),
                testing::ElementsAre("http://a:1", "http://c:1"));
}

TEST(ClusterView, NeverGoesFromTlsToPlaintextOrFromARemoteHostToLoopback) {
    EXPECT_THAT(
        urls_after("https://a:1", {"t1 http://b:1 https://127.0.0.1:1 unix:/s https://c:1"}),
        testing::ElementsAre("https://a:1", "https://c:1"));
}

TEST(ClusterView, InheritsTheCurrentAddressesOfItsParentUnlessItIsDirectedElsewhere) {
    const Endpoint first = *parse_endpoint("http://a:1");
    ClusterView parent(our_fingerprint, true);
    const auto file = parent.share(first);
    parent.observe(first, {.headers = {{"gavel-cluster", our_fingerprint},
                                       {"gavel-endpoints", "t1 http://b:1"}}});
    const auto count_candidates = [&](const std::string& fingerprint, const Endpoint& endpoint) {
        ClusterView child(fingerprint, true);
        child.inherit(*file, endpoint);
        return child.candidates({endpoint}).size();
    };

    EXPECT_EQ(count_candidates(our_fingerprint, first), 2U);
    EXPECT_EQ(count_candidates("ffffffff", first), 1U);
    EXPECT_EQ(count_candidates(our_fingerprint, *parse_endpoint("http://c:1")), 1U);
}

TEST(Discovery, FallsBackToAnAdvertisedMemberAfterAProbeWithoutTheToken) {
    FakeServer healthy([](const FakeRequest&) { return from_cluster(our_fingerprint); });
    FakeServer cut_off(advertising(healthy.endpoint().url()));

    EXPECT_TRUE(client_with_view({cut_off.endpoint()}).call({.target = "/v1/config/k"}));

    const auto requests = healthy.requests();
    ASSERT_EQ(requests.size(), 2U);
    EXPECT_EQ(requests[0].target, "/livez");
    EXPECT_FALSE(requests[0].headers.contains("authorization"));
    EXPECT_EQ(requests[1].headers.at("authorization"), "Bearer secret");
    EXPECT_EQ(requests[1].headers.at("if-cluster"), our_fingerprint);
    EXPECT_EQ(requests[1].headers.at("known-endpoints"), "t1");
}

TEST(Discovery, SendsNothingButTheProbeToAnAdvertisedAddressOfAnotherCluster) {
    FakeServer stranger([](const FakeRequest&) { return from_cluster("ffffffff"); });
    FakeServer cut_off(advertising(stranger.endpoint().url()));

    const auto answer = client_with_view({cut_off.endpoint()})
                            .call({.target = "/v1/config/k", .patience = std::chrono::seconds{1}});

    ASSERT_FALSE(answer);
    EXPECT_EQ(answer.error().code, "no-leader");
    EXPECT_THAT(stranger.requests("GET /livez"), testing::Not(testing::IsEmpty()));
    EXPECT_THAT(stranger.requests("GET /v1/"), testing::IsEmpty());
}

TEST(Discovery, ReturnsToTheConfiguredEndpointAfterEachUnreachableAdvertisedOne) {
    FakeServer healthy([](const FakeRequest&) { return from_cluster(our_fingerprint); });
    const auto hang_up = [](const FakeRequest&) { return FakeReply{.hang_up = true}; };
    FakeServer first(hang_up);
    FakeServer second(hang_up);
    FakeServer proxy(advertising(first.endpoint().url() + ' ' + second.endpoint().url() + ' ' +
                                 healthy.endpoint().url()));

    EXPECT_TRUE(client_with_view({proxy.endpoint()}).call({.target = "/v1/config/k"}));
    EXPECT_EQ(proxy.requests().size(), 3U);
}

TEST(Discovery, ReturnsToAProxyThatAddsTheTokenWhenAnAdvertisedMemberRefuses) {
    FakeServer member([](const FakeRequest& request) {
        return from_cluster(our_fingerprint, request.target == "/livez"
                                                 ? FakeReply{}
                                                 : test::problem(403, "forbidden"));
    });
    std::atomic<int> requests = 0;
    FakeServer proxy([&](const FakeRequest& request) {
        return ++requests == 1 ? advertising(member.endpoint().url())(request) : FakeReply{};
    });
    Endpoint anonymous = proxy.endpoint();
    anonymous.cluster = std::make_shared<ClusterView>("", true);
    anonymous.credentials = std::make_shared<Credentials>(TlsFiles{});

    EXPECT_TRUE(Client({anonymous}).call({.target = "/v1/config/k"}));
    EXPECT_EQ(member.requests("GET /v1/").size(), 1U);
}

TEST(Discovery, IsOffOnRequestAndForCommandsAboutTheGivenMember) {
    FakeServer server([](const FakeRequest&) { return from_cluster(our_fingerprint); });

    test::run({"get", "k"}, {server.endpoint()});
    test::run({"--no-discover", "get", "k"}, {server.endpoint()});
    test::run({"ready"}, {server.endpoint()});

    const auto requests = server.requests();
    ASSERT_EQ(requests.size(), 3U);
    EXPECT_EQ(requests[0].headers.at("known-endpoints"), "0");
    EXPECT_FALSE(requests[1].headers.contains("known-endpoints"));
    EXPECT_FALSE(requests[2].headers.contains("known-endpoints"));
}

TEST(Fingerprint, MakesAClientSkipAMemberOfAnotherClusterAndReportItIfNoneIsRight) {
    std::atomic<bool> is_replaced = false;
    const FakeReply refusal = from_cluster("ffffffff", test::problem(421, "wrong-cluster"));
    FakeServer first(
        [&](const FakeRequest&) { return is_replaced ? refusal : from_cluster(our_fingerprint); });
    std::atomic<int> served = 0;
    FakeServer second(
        [&](const FakeRequest&) { return ++served > 1 ? refusal : from_cluster(our_fingerprint); });
    Client client = client_with_view({first.endpoint(), second.endpoint()});

    EXPECT_TRUE(client.call({.target = "/v1/config/k"}));
    is_replaced = true;
    EXPECT_TRUE(client.call({.target = "/v1/config/k"}));
    const auto last = client.call({.target = "/v1/config/k"});

    ASSERT_FALSE(last);
    EXPECT_EQ(last.error().code, "wrong-cluster");
    EXPECT_FALSE(last.error().retryable);
}

TEST(Failover, OpensANewConnectionAlthoughTheNextEndpointIsTheSameAddress) {
    std::atomic<int> requests = 0;
    FakeServer balancer([&](const FakeRequest&) {
        return ++requests == 1 ? test::problem(503, "no-leader", "", true) : FakeReply{};
    });

    EXPECT_TRUE(Client({balancer.endpoint()}).call({.target = "/v1/config/k"}));
    EXPECT_EQ(balancer.connections(), 2);
}

}  // namespace
}  // namespace gavel::cli
