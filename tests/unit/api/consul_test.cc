// These tests need no real member. The others are in tests/e2e/consul/ and tests/system/consul/.
#include <gmock/gmock.h>

#include "api/consul/entries.h"
#include "api/consul/messages.h"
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

TEST_F(ConsulApi, WakesAQueryOnlyWhenItsResultChanges) {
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

TEST_F(ConsulApi, ReturnsTheSameIndexWhenAWaitTimesOut) {
    put("/v1/kv/a");
    for (const char* target : {"/v1/kv/a?", "/v1/session/list?"}) {
        const auto call = wait_for(target);

        pass(std::chrono::seconds(9));
        EXPECT_FALSE(call->answer);
        pass(std::chrono::seconds(1));
        EXPECT_EQ(call->field("X-Consul-Index"), get(target)->field("X-Consul-Index"));
    }
}

TEST_F(ConsulApi, WakesAQueryOfTheCatalogWhenRevisionsAreAheadOfSlots) {
    gateway.extend_batch(1'000);
    change_access(statemachine::EnableAccess{});
    const Headers admin{enrol("admin", {.is_operator = true})};
    const std::string index = get("/v1/catalog/nodes", admin)->field("X-Consul-Index");

    gateway.run(statemachine::ChangeMembers{1, {statemachine::AddMember{"new", "127.0.0.1:9"}}});

    const auto call = get("/v1/catalog/nodes?wait=10s&index=" + index, admin);
    ASSERT_TRUE(call->answer);
    EXPECT_GT(std::stoull(call->field("X-Consul-Index")), std::stoull(index));
}

TEST_F(ConsulApi, BlocksAQueryWhoseIndexIsAhead) {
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

// The anonymous identity has opened a session and has then lost its policies.
class ConsulApiAfterNarrowing : public ConsulApi {
protected:
    ConsulApiAfterNarrowing() {
        session = put("/v1/session/create")->json().at("ID");
        node = get("/v1/session/list")->json().at(0).at("Node");
        put("/v1/kv/leader?acquire=" + session);
        change_access(statemachine::EnableAccess{});
        admin = enrol("admin", {.is_operator = true});
        change_access(statemachine::SetIdentity{{.name = "anonymous"}});
    }

    std::string session{};
    std::string node{};
    Header admin{};
};

TEST_F(ConsulApiAfterNarrowing, ListsNoSessionToACallerWithoutAToken) {
    for (const std::string& target :
         {std::string("/v1/session/list"), "/v1/session/node/" + node}) {
        EXPECT_EQ(get(target)->json(), nlohmann::json::array()) << target;
        EXPECT_EQ(get(target, {admin})->json().size(), 1U) << target;
    }
}

TEST_F(ConsulApiAfterNarrowing, LetsAClientKeepItsSessionOnlyWithAToken) {
    EXPECT_EQ(put("/v1/session/renew/" + session)->status(), 403U);
    EXPECT_EQ(ask(Method::put, "/v1/session/renew/" + session, "", {admin})->status(), 200U);
}

TEST_F(ConsulApiAfterNarrowing, HidesTheRevisionFromACallerWithoutAToken) {
    for (const std::string& target :
         {std::string("/v1/session/list?"), "/v1/session/info/" + session + '?',
          std::string("/v1/kv/?recurse&"), std::string("/v1/kv/?keys&"),
          std::string("/v1/catalog/nodes?"), "/v1/health/node/" + node + '?'}) {
        EXPECT_EQ(get(target)->field("X-Consul-Index"), "1") << target;
        EXPECT_NE(get(target, {admin})->field("X-Consul-Index"), "1") << target;
        for (const char* guess : {"index=1", "index=2", "index=999999"}) {
            const auto refused = get(target + guess);
            EXPECT_EQ(refused->status(), 403U) << target << guess;
            EXPECT_EQ(refused->field("X-Consul-Index"), "") << target << guess;
        }
    }
}

TEST_F(ConsulApiAfterNarrowing, LetsACallerWaitOnlyForWhatItMayRead) {
    using statemachine::Realm;
    const auto reader_of = [this](const std::string& name, Realm realm, const std::string& what) {
        return enrol(name, {.rules = {{realm, what, statemachine::verb::read}}});
    };
    const Header keys = reader_of("keys", Realm::config, "a/b/");
    const Header locks = reader_of("locks", Realm::locks, "");
    const Header nodes = reader_of("nodes", Realm::members, "");
    const std::vector<std::tuple<std::string, Header, Header>> cases{
        {"/v1/kv/a/b/c?", keys, locks},
        {"/v1/kv/a/?recurse&", keys, locks},
        {"/v1/kv/?keys&", keys, nodes},
        {"/v1/kv/b/?recurse&", admin, keys},
        {"/v1/session/list?", locks, keys},
        {"/v1/session/node/n?", locks, keys},
        {"/v1/session/info/" + session + '?', locks, keys},
        {"/v1/catalog/nodes?", nodes, keys},
        {"/v1/health/node/n?", nodes, keys}};

    for (const auto& [target, allowed, denied] : cases) {
        const std::string query = target + "wait=1s&index=999999";
        EXPECT_EQ(get(query, {denied})->status(), 403U) << target;
        EXPECT_EQ(waits.taken(), 0U) << target;
        const auto held = get(query, {allowed});
        EXPECT_FALSE(held->answer) << target;
        EXPECT_EQ(waits.taken(), 1U) << target;
        pass(std::chrono::seconds(1));
    }
}

TEST_F(ConsulApiAfterNarrowing, KeepsTheIndexStillForACallerWhoMayReadNothingOfAList) {
    const Header ann =
        enrol("ann", {.rules = {{statemachine::Realm::config, "a/", statemachine::verb::read}}});
    for (const char* target : {"/v1/kv/b/?recurse", "/v1/session/list"}) {
        const std::string before = get(target, {ann})->field("X-Consul-Index");

        put("/v1/kv/b/c", target, {admin});
        put("/v1/session/create", "", {admin});

        EXPECT_EQ(get(target, {ann})->field("X-Consul-Index"), before) << target;
    }
}

TEST_F(ConsulApiAfterNarrowing, EndsAWaitWhenItsCallerLosesThePermission) {
    const Header ann =
        enrol("ann", {.rules = {{statemachine::Realm::config, "a/", statemachine::verb::read}}});
    const auto held = get("/v1/kv/?recurse&index=999999", {ann});
    ASSERT_FALSE(held->answer);

    change_access(statemachine::SetIdentity{{.name = "ann"}});
    hub.on_access_changed(gateway.access());
    take_mail();

    EXPECT_EQ(held->status(), 403U);
}

TEST_F(ConsulApiAfterNarrowing, NamesTheLimitOfAnIdentityAndLetsItRelease) {
    const Header ann =
        enrol("ann", {.rules = {{statemachine::Realm::config, "", statemachine::verb::write}}},
              {.locks = 1});
    const std::string own = put("/v1/session/create", "", {ann})->json().at("ID");
    ASSERT_EQ(put("/v1/kv/a?acquire=" + own, "", {ann})->json(), true);
    const std::string lock_b = R"([{"KV":{"Verb":"lock","Key":"b","Session":")" + own + R"("}}])";

    for (const auto& call :
         {put("/v1/kv/b?acquire=" + own, "", {ann}), put("/v1/txn", lock_b, {ann})}) {
        EXPECT_EQ(call->status(), 500U);
        EXPECT_THAT(call->answer.value().body,
                    ::testing::AllOf(::testing::StartsWith("limit-reached: "),
                                     HasSubstr("identity"), HasSubstr("locks")));
    }
    EXPECT_EQ(put("/v1/kv/a?release=" + own, "", {ann})->json(), true);
    EXPECT_EQ(put("/v1/txn", lock_b, {ann})->status(), 200U);
}

TEST_F(ConsulApi, NamesTheUnsupportedFeatureOfAPath) {
    for (const auto& [target, feature] :
         {std::pair("/v1/catalog/services", "service catalog"),
          std::pair("/v1/health/service/web", "health"), std::pair("/v1/event/list", "events"),
          std::pair("/v1/connect/ca/roots", "Connect"),
          std::pair("/v1/nope?token=secret", "/v1/nope;")}) {
        const auto call = get(target);
        EXPECT_EQ(call->status(), 404U) << target;
        EXPECT_THAT(call->answer.value().body, HasSubstr(feature));
    }
}

TEST_F(ConsulApi, AcceptsKeyNamesOfUpTo2048Bytes) {
    const std::string longest(2'048, 'k');
    const auto set_in_transaction = [this](const std::string& key) {
        return put("/v1/txn", R"([{"KV":{"Verb":"set","Key":")" + key + R"("}}])")->status();
    };

    EXPECT_EQ(put("/v1/kv/" + longest, "v")->status(), 200U);
    EXPECT_EQ(set_in_transaction(longest), 200U);
    EXPECT_EQ(put("/v1/kv/" + longest + 'k')->status(), 400U);
    EXPECT_EQ(set_in_transaction(longest + 'k'), 400U);
    EXPECT_EQ(remove("/v1/kv/" + longest + "k?recurse")->status(), 400U);
    EXPECT_EQ(get("/v1/kv/?keys")->json(), nlohmann::json{longest});
    EXPECT_EQ(remove("/v1/kv/" + longest + "?recurse")->status(), 200U);
    EXPECT_EQ(get("/v1/kv/" + longest)->status(), 404U);
}

TEST_F(ConsulApi, LimitsAKeyListByItsEscapedSize) {
    for (int i = 0; i < 15'000; ++i) gateway.put(std::string(390, '&') + std::to_string(i), "");

    EXPECT_EQ(get("/v1/kv/?keys")->status(), 400U);
    EXPECT_EQ(get("/v1/kv/?keys&seperator=%26")->json(), nlohmann::json{"&"});
}

TEST_F(ConsulApi, StoresOnlyServicesThatItCanReturn) {
    const auto service = [this](const std::string& fields) {
        return put("/v1/agent/service/register?replace-existing-checks",
                   R"({"Name":"s",)" + fields + '}')
            ->status();
    };

    EXPECT_EQ(service(R"("Tags":[")" + std::string(2'000, '<') + R"("])"), 400U);
    EXPECT_EQ(service(R"("Meta":{"a":1})"), 400U);
    EXPECT_EQ(service(R"("Check":{"TTL":"soon"})"), 400U);
    EXPECT_EQ(service(R"("Check":{"TTL":"1m"})"), 200U);
    EXPECT_EQ(service(R"("Weights":{"Passing":3})"), 200U);
    EXPECT_EQ(
        put("/v1/agent/check/register", R"({"Name":"c","TTL":"1m","service_id":"none"})")->status(),
        500U);
    EXPECT_EQ(get("/v1/agent/checks")->json(), nlohmann::json::object());
    EXPECT_EQ(get("/v1/agent/services")->json()["s"]["Weights"]["Passing"], 3);
    EXPECT_EQ(get("/v1/agent/services?filter=Port==1")->status(), 400U);
}

TEST_F(ConsulApi, ReplacesACheckAtTheLimitOfChecks) {
    const auto with_check = [](int id) {
        return R"({"Name":"s","Check":{"TTL":"1m","CheckID":")" + std::to_string(id) + R"("}})";
    };
    for (int id = 0; id < 256; ++id) put("/v1/agent/service/register", with_check(id));

    EXPECT_EQ(put("/v1/agent/service/register", with_check(256))->status(), 500U);
    EXPECT_EQ(put("/v1/agent/service/register?replace-existing-checks", with_check(256))->status(),
              200U);
    EXPECT_EQ(get("/v1/agent/checks")->json().size(), 1U);
}

TEST_F(ConsulApi, KeepsTheReportOfACheckThatIsRegisteredAgain) {
    const std::string service = R"({"Name":"w","Check":{},"Checks":[{"TTL":"10m","Args":[]}]})";
    put("/v1/agent/service/register", service);

    EXPECT_EQ(put("/v1/agent/check/warn/service:w")->status(), 200U);
    put("/v1/agent/service/register?replace-existing-checks", service);

    EXPECT_EQ(get("/v1/agent/checks")->json()["service:w"]["Status"], "warning");
}

TEST_F(ConsulApi, LeavesTheLongestFolderListable) {
    put("/v1/kv/f/" + std::string(statemachine::key_name_bytes_max - 3, 'x') + '/');
    put("/v1/kv/f/z");
    speaks_consul = false;

    const std::string list = "/v1/config?prefix=f/&delimiter=/&limit=1";
    EXPECT_EQ(get(list + "&cursor=" + get(list)->json().value("next_cursor", ""))
                  ->json()["items"][0]["key"],
              "f/z");
}

TEST(ConsulIds, MatchOnlyUuidsThatGavelIssued) {
    std::string uuid = consul::uuid_of(7);
    EXPECT_EQ(*consul::parse_session_uuid(uuid), 7U);

    uuid.back() = '8';
    EXPECT_EQ(*consul::parse_session_uuid(uuid), statemachine::unknown_session);
    EXPECT_FALSE(consul::parse_session_uuid("7"));
}

TEST(ConsulTokens, StayOutOfLogs) {
    EXPECT_EQ(consul::redact_token("/v1/kv/token?a&%74oken=secret&b=c"),
              "/v1/kv/token?a&token=hidden&b=c");
}

}  // namespace
}  // namespace gavel::api::testing
