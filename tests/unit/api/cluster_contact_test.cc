#include <gmock/gmock.h>

#include <chrono>
#include <memory>

#include "tests/unit/api/desk.h"
#include "tests/unit/api/running.h"

namespace gavel::api::testing {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

statemachine::Ptr<core::Endpoints> endpoints_with_tag(const char* tag) {
    return std::make_shared<const core::Endpoints>(core::Endpoints{tag, "http://a:1 http://b:1"});
}

TEST(IfCluster, KeepsARequestFromAnotherCluster) {
    Desk desk;

    EXPECT_EQ(desk.put("/v1/config/a", "1", {{"if-cluster", "0badc0de"}})->code(), "wrong-cluster");
    EXPECT_EQ(desk.put("/v1/config/a", "1", {{"if-cluster", "prod"}})->code(), "bad-header");
    EXPECT_TRUE(desk.gateway.submissions.empty());
    EXPECT_EQ(desk.put("/v1/config/a", "1", {{"if-cluster", "c1a2b3c4"}})->status(), 201U);
}

TEST(IfCluster, IsNotDecidedByAMemberThatDoesNotKnowItsCluster) {
    Desk desk;
    desk.gateway.history = 0;

    EXPECT_EQ(desk.get("/v1/config/a", {{"if-cluster", "c1a2b3c4"}})->code(), "no-leader");
}

TEST(ResponseHeaders, NameTheClusterAndOnlyTheEndpointsThatTheClientLacks) {
    Running running;
    running.gateway.advertised = endpoints_with_tag("7");
    const auto head = [&](const std::string& fields) {
        return running.client().ask(get("/livez", fields));
    };

    EXPECT_THAT(head(""), HasSubstr("Gavel-Cluster: c1a2b3c4\r\n"));
    EXPECT_THAT(head(""), Not(HasSubstr("Gavel-Endpoints")));
    EXPECT_THAT(head("Known-Endpoints: 7\r\n"), Not(HasSubstr("Gavel-Endpoints")));
    EXPECT_THAT(head("Known-Endpoints: 0\r\n"),
                HasSubstr("Gavel-Endpoints: 7 http://a:1 http://b:1\r\n"));
}

TEST(CutOffMember, EndsWaitsForChangesUnlessTheyAcceptStaleData) {
    Desk desk;
    const auto stream = desk.get("/v1/watch?prefix=");
    const auto poll = desk.get("/v1/watch?prefix=&wait=1m");
    const auto stale_stream = desk.get("/v1/watch?prefix=&consistency=stale");
    const auto stale_poll = desk.get("/v1/watch?prefix=&wait=1m&consistency=stale");

    desk.gateway.cut_off = true;
    desk.hub.tick(std::chrono::steady_clock::now());

    EXPECT_TRUE(stream->ended);
    EXPECT_EQ(poll->code(), "no-leader");
    EXPECT_FALSE(stale_stream->ended);
    EXPECT_EQ(stale_poll->status(), 0U);
}

TEST(CutOffMember, RefusesANewStreamButLetsAnEventSourceRetry) {
    Desk desk;
    desk.gateway.cut_off = true;

    EXPECT_EQ(desk.get("/v1/watch?prefix=")->code(), "no-leader");
    const auto source = desk.get("/v1/events?prefix=");
    EXPECT_EQ(source->stream, "retry: 1000\n\n");
    EXPECT_TRUE(source->ended);
}

TEST(NewEndpoints, EndOnlyTheWatchesOfClientsThatFollowThem) {
    Desk desk;
    desk.gateway.advertised = endpoints_with_tag("7");
    const auto stream = desk.get("/v1/watch?prefix=", {{"known-endpoints", "0"}});
    const auto poll = desk.get("/v1/watch?prefix=&wait=1m", {{"known-endpoints", "7"}});
    const auto plain = desk.get("/v1/watch?prefix=");
    desk.hub.tick(std::chrono::steady_clock::now());
    EXPECT_FALSE(stream->ended || poll->answer);

    desk.gateway.advertised = endpoints_with_tag("8");
    desk.hub.tick(std::chrono::steady_clock::now());

    EXPECT_TRUE(stream->ended);
    EXPECT_EQ(poll->status(), 200U);
    EXPECT_FALSE(plain->ended);
}

}  // namespace
}  // namespace gavel::api::testing
