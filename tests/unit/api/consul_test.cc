// What needs no real member. tests/consul/ has the rest, and compares with Consul.
#include <gmock/gmock.h>

#include "api/consul/ids.h"
#include "api/consul/wishes.h"
#include "desk.h"

namespace gavel::api::testing {
namespace {

using ::testing::HasSubstr;

class ConsulApi : public ::testing::Test, protected Desk {
protected:
    ConsulApi() {
        speaks_consul = true;
        gateway.raise_level();
    }

    std::shared_ptr<FakeCall> wait_for(const std::string& target) {
        return get(target + "wait=10s&index=" + get(target)->field("X-Consul-Index"));
    }
};

TEST(ConsulApiBelowItsLevel, SaysWhatIsMissing) {
    Desk desk;
    desk.speaks_consul = desk.gateway.refuses_what_the_level_lacks = true;

    for (const auto& call :
         {desk.get("/v1/kv/a"), desk.put("/v1/kv/a"), desk.put("/v1/session/create")}) {
        EXPECT_EQ(call->status(), 500U);
        EXPECT_THAT(call->answer.value().body, HasSubstr("level"));
    }
}

TEST_F(ConsulApi, WakesAQueryOnlyByWhatItAsksFor) {
    put("/v1/kv/a/present", "1");
    const auto present = wait_for("/v1/kv/a/present?"), absent = wait_for("/v1/kv/a/absent?"),
               tree = wait_for("/v1/kv/a/?keys&");

    put("/v1/kv/b");
    put("/v1/kv/a/present", "1");
    EXPECT_FALSE(present->answer || absent->answer || tree->answer);
    remove("/v1/kv/a/present");
    EXPECT_EQ(present->status(), 404U);
    EXPECT_EQ(tree->status(), 404U);
    EXPECT_FALSE(absent->answer);
    put("/v1/kv/a/absent");
    EXPECT_EQ(absent->status(), 200U);
}

TEST_F(ConsulApi, AnswersAtTheEndOfAWaitWithTheSameIndex) {
    put("/v1/kv/a");
    for (const char* target : {"/v1/kv/a?", "/v1/session/list?"}) {
        const auto call = wait_for(target);

        pass(std::chrono::seconds(9));
        EXPECT_FALSE(call->answer);
        pass(std::chrono::seconds(1));
        EXPECT_EQ(call->field("X-Consul-Index"), get(target)->field("X-Consul-Index"));
    }
}

TEST_F(ConsulApi, HoldsAQueryWhoseIndexIsAhead) {
    put("/v1/kv/a");
    const auto call = get("/v1/kv/a?wait=1s&index=18446744073709551615");

    put("/v1/kv/a", "new");
    EXPECT_FALSE(call->answer);
    pass(std::chrono::seconds(1));
    EXPECT_EQ(call->field("X-Consul-Index"), std::to_string(gateway.applied()));
}

TEST_F(ConsulApi, WakesAQueryOfSessions) {
    const auto call = wait_for("/v1/session/list?");

    put("/v1/session/create");
    pass(std::chrono::seconds(1));

    EXPECT_EQ(call->json().size(), 1U);
}

TEST(ConsulIds, NameOnlyWhatThisClusterGaveOut) {
    std::string uuid = consul::uuid_of(7);
    EXPECT_EQ(*consul::session_in(uuid), 7U);

    uuid.back() = '8';
    EXPECT_EQ(*consul::session_in(uuid), statemachine::unknown_session);
    EXPECT_FALSE(consul::session_in("7"));
}

TEST(ConsulTokens, StayOutOfLogs) {
    EXPECT_EQ(consul::without_token("/v1/kv/token?a&%74oken=secret&b=c"),
              "/v1/kv/token?a&token=hidden&b=c");
}

}  // namespace
}  // namespace gavel::api::testing
