#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "tests/unit/api/desk.h"

namespace gavel::api {
namespace {

using nlohmann::json;
using ::testing::HasSubstr;

class AccessDocuments : public ::testing::Test {
protected:
    AccessDocuments() {
        desk.change_access(statemachine::EnableAccess{.is_closed = true});
        admin = {desk.enrol("admin", {.is_operator = true})};
    }
    std::shared_ptr<testing::FakeCall> set(const std::string& path, const json& document) {
        return desk.put("/v1/access/" + path, document.dump(), admin);
    }
    static json policy_on(const std::string& realm, const std::string& name) {
        return {{"rules", {{{realm, name}, {"allow", {"read"}}}}}};
    }

    testing::Desk desk;
    testing::Desk::Headers admin;
};

TEST_F(AccessDocuments, ShowTheUseOfAnIdentityAgainstItsOwnLimitsAndThoseOfItsPolicy) {
    const auto team = desk.enrol("team", {}, {.streams = 3});
    const json policy = json::parse(R"({"limits":{"sessions":5,"streams":9,"rate":1000},
        "rules":[{"config":"apps/${identity}/","allow":["read","write"]}]})");
    ASSERT_EQ(set("policies/team", policy)->status(), 200U);
    desk.post("/v1/sessions", "", {team});
    const auto stream = desk.get("/v1/watch?prefix=apps/team/", {team});

    const json identity = desk.get("/v1/access/identities/team", admin)->json();

    EXPECT_EQ(identity["limits"], json({{"streams", 3}}));
    EXPECT_EQ(identity["effective_limits"],
              json({{"sessions", 5}, {"streams", 3}, {"rate", 1000}}));
    EXPECT_EQ(identity["usage"]["sessions"], 1);
    EXPECT_EQ(identity["usage"]["streams"], 1);
    EXPECT_EQ(desk.get("/v1/access", {team})->json()["usage"], identity["usage"]);
    EXPECT_EQ(desk.get("/v1/access/identities", admin)->json()["identities"].back(), identity);
    EXPECT_EQ(desk.get("/v1/access/policies/team", admin)->json()["limits"], policy["limits"]);
    EXPECT_EQ(set("identities/team", identity)->status(), 200U);

    const std::string metrics = desk.get("/metrics", admin)->answer.value().body;
    EXPECT_THAT(metrics,
                HasSubstr("gavel_identity_limit{identity=\"team\",resource=\"sessions\"} 5\n"));
    EXPECT_THAT(metrics,
                HasSubstr("gavel_identity_usage{identity=\"team\",resource=\"sessions\"} 1\n"));
    EXPECT_THAT(metrics, ::testing::Not(HasSubstr("resource=\"locks\"")));
}

TEST_F(AccessDocuments, LetARuleNameTheCallersIdentity) {
    const auto team = desk.enrol("team", {});
    set("policies/team", policy_on("config", "apps/${identity}/"));

    EXPECT_EQ(desk.get("/v1/config/apps/team/a", {team})->status(), 404U);
    EXPECT_EQ(desk.get("/v1/config/apps/other/a", {team})->status(), 403U);
    EXPECT_EQ(desk.get("/v1/config/apps/$%7Bidentity%7D/a", {team})->status(), 403U);
}

TEST_F(AccessDocuments, AreListedInPages) {
    const json first = desk.get("/v1/access/identities?limit=1", admin)->json();
    const std::string cursor = first["next_cursor"];
    const json last = desk.get("/v1/access/identities?limit=1&cursor=" + cursor, admin)->json();

    EXPECT_EQ(first["identities"].at(0)["name"], "admin");
    EXPECT_EQ(last["identities"].at(0)["name"], "anonymous");
    EXPECT_FALSE(last.contains("next_cursor"));
}

TEST_F(AccessDocuments, RefuseNewNamesThatAreMistakes) {
    for (const char* name : {"app/ ", " app/", "\"app/\"", "'app'", "app/+/db", "app/*/db", "+"}) {
        EXPECT_EQ(set("policies/p", policy_on("config", name))->code(), "malformed-body") << name;
        EXPECT_EQ(set("policies/p", policy_on("locks", name))->code(), "malformed-body") << name;
    }
    for (const char* name : {"cn: web", "cn:web ", "dns:\"web\""})
        EXPECT_EQ(set("identities/i", {{"certificates", {name}}})->code(), "malformed-body")
            << name;
    for (const char* name : {"my app/", "c++/", "it's", "a/${other}/"})
        EXPECT_LT(set("policies/p", policy_on("config", name))->status(), 300U) << name;
}

TEST_F(AccessDocuments, KeepMistakenNamesThatAnEarlierVersionStored) {
    desk.change_access(statemachine::SetPolicy{
        {"p", {{statemachine::Realm::config, "app/ ", statemachine::verb::read}}}});
    desk.change_access(statemachine::SetIdentity{{"i", {}, {"cn: web"}}});

    for (const std::string path : {"policies/p", "identities/i"})
        EXPECT_EQ(set(path, desk.get("/v1/access/" + path, admin)->json())->status(), 200U) << path;
}

TEST_F(AccessDocuments, AllowLongNamesInRulesForKeysOnly) {
    EXPECT_EQ(set("policies/p", policy_on("config", std::string(2'048, 'k')))->status(), 201U);
    EXPECT_EQ(set("policies/p", policy_on("config", std::string(2'049, 'k')))->status(), 400U);
    EXPECT_EQ(set("policies/p", policy_on("locks", std::string(401, 'l')))->status(), 400U);
}

}  // namespace
}  // namespace gavel::api
