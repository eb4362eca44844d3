// These tests cover Consul's services, checks and catalog.
#include <gmock/gmock.h>

#include "api/consul/agent.h"
#include "desk.h"

namespace gavel::api::testing {
namespace {

class ConsulCheck : public ::testing::Test {
protected:
    void add(const std::string& type) {
        const consul::Agent::Check check{
            .status = "passing", .type = type, .ttl = std::chrono::seconds(10)};
        EXPECT_FALSE(agent.add({}, "c", check, now));
    }
    consul::Agent::Check after(int seconds) {
        now += std::chrono::seconds(seconds);
        return agent.checks({}, now).at("c").check;
    }

    consul::Agent agent{};
    consul::Agent::Time now{std::chrono::hours(1)};
};

TEST_F(ConsulCheck, TurnsCriticalWhenItsTtlExpires) {
    add("ttl");

    EXPECT_EQ(after(9).status, "passing");
    EXPECT_EQ(after(1).status, "critical");
    EXPECT_EQ(after(0).output, "TTL expired");
}

TEST_F(ConsulCheck, RestartsItsTtlWithEachReport) {
    add("ttl");
    EXPECT_EQ(after(20).status, "critical");

    EXPECT_TRUE(agent.report({}, "c", "warning", "slow", now));

    EXPECT_EQ(after(9).status, "warning");
    EXPECT_EQ(after(1).output, "TTL expired (last output before timeout follows): slow");
}

TEST_F(ConsulCheck, StaysCriticalWhenItIsRegisteredAgainAfterItsTtl) {
    add("ttl");
    after(10);

    add("ttl");

    EXPECT_EQ(after(0).status, "critical");
}

TEST_F(ConsulCheck, IsNeverHealthyIfGavelWouldHaveToRunIt) {
    add("http");

    EXPECT_EQ(after(0).status, "critical");
    EXPECT_FALSE(agent.report({}, "c", "passing", "", now));
}

class ConsulRegistrations : public ::testing::Test, protected Desk {
protected:
    ConsulRegistrations() {
        speaks_consul = true;
        gateway.raise_level();
    }

    unsigned add_service(const std::string& name, const Headers& caller = {},
                         const std::string& more = "") {
        return put("/v1/agent/service/register", R"({"Name":")" + name + '"' + more + '}', caller)
            ->status();
    }
    unsigned add_check(const std::string& name, const Headers& caller = {}) {
        return put("/v1/agent/check/register", R"({"TTL":"1h","Name":")" + name + R"("})", caller)
            ->status();
    }
    nlohmann::json services(const Headers& caller = {}) {
        return get("/v1/agent/services", caller)->json();
    }

    const std::string with_check = R"(,"Check":{"TTL":"1h"})";
};

TEST_F(ConsulRegistrations, KeepTaggedAddresses) {
    add_service("s", {}, R"(,"TaggedAddresses":{"public":{"Address":"db.example","Port":5}})");

    EXPECT_EQ(services()["s"]["TaggedAddresses"],
              nlohmann::json::parse(R"({"public":{"Address":"db.example","Port":5}})"));
}

TEST_F(ConsulRegistrations, AreRefusedForTheServiceMesh) {
    for (const char* fields : {R"(,"Kind":"connect-proxy")", R"(,"Connect":{"Native":true})",
                               R"(,"Connect":{"SidecarService":{}})"})
        EXPECT_EQ(add_service("s", {}, fields), 400U) << fields;
    EXPECT_TRUE(services().empty());
    EXPECT_EQ(add_service("s", {}, R"(,"Kind":"","Connect":{})"), 200U);
}

TEST_F(ConsulRegistrations, KeepChecksThatGavelDoesNotRunAsCritical) {
    for (const std::string kind : {"HTTP", "TCP", "UDP", "GRPC", "H2PING"}) {
        add_service(kind, {}, R"(,"Check":{"Interval":"1s",")" + kind + R"(":"db:1"})");

        EXPECT_EQ(get("/v1/agent/checks")->json()["service:" + kind]["Status"], "critical") << kind;
    }
}

TEST_F(ConsulRegistrations, NeedAPositiveTtl) {
    const auto status_with = [this](const std::string& ttl) {
        return put("/v1/agent/check/register", R"({"Name":"c","TTL":)" + ttl + '}')->status();
    };

    for (const char* ttl : {R"("0s")", R"("-1s")", "0", "true"})
        EXPECT_EQ(status_with(ttl), 400U) << ttl;
    EXPECT_EQ(status_with("5000000000"), 200U);
}

TEST_F(ConsulRegistrations, AreNotCalledMissingWhenASessionNamesThem) {
    add_check("c");

    const auto registered = put("/v1/session/create", R"({"Checks":["c"]})");
    const auto unknown = put("/v1/session/create", R"({"Checks":["d"]})");

    EXPECT_EQ(registered->status(), 500U);
    EXPECT_THAT(registered->answer.value().body, ::testing::HasSubstr("does not support"));
    EXPECT_EQ(unknown->answer.value().body, "Missing check 'd' registration");
}

TEST_F(ConsulRegistrations, InTheCatalogSucceedOnlyForAMemberAsItIs) {
    const auto member = get("/v1/agent/self")->json().at("Member");
    const auto status_with = [&](const nlohmann::json& change) {
        nlohmann::json body{{"Node", member.at("Name")}, {"Address", member.at("Addr")}};
        body.update(change);
        return put("/v1/catalog/register", body.dump())->status();
    };

    EXPECT_EQ(status_with({{"Service", nullptr}}), 200U);
    for (const char* change :
         {R"({"Node":"db"})", R"({"Address":"127.0.0.9"})", R"({"Service":{"Service":"s"}})",
          R"({"Checks":[{"Name":"c"}]})", R"({"NodeMeta":{"a":"b"}})"})
        EXPECT_EQ(status_with(nlohmann::json::parse(change)), 400U) << change;
}

TEST_F(ConsulRegistrations, InTheCatalogCanBeDeregisteredUnlessTheyAreAMembers) {
    const auto status_of = [this](const nlohmann::json& body) {
        return put("/v1/catalog/deregister", body.dump())->status();
    };
    const auto member = get("/v1/agent/self")->json().at("Member").at("Name");

    EXPECT_EQ(status_of({{"Node", "db"}}), 200U);
    EXPECT_EQ(status_of({{"Node", member}, {"ServiceID", "web"}}), 200U);
    EXPECT_EQ(status_of({{"Node", member}, {"CheckID", "beat"}}), 200U);
    EXPECT_EQ(status_of({{"Node", member}, {"CheckID", "serfHealth"}}), 400U);
    EXPECT_EQ(status_of({{"Node", member}}), 400U);
}

class ConsulTenants : public ConsulRegistrations {
protected:
    ConsulTenants() {
        change_access(statemachine::EnableAccess{});
        const statemachine::Policy writer{
            .rules = {{statemachine::Realm::config, "app/", statemachine::verb::write}}};
        admin = {enrol("admin", {.is_operator = true})};
        ann = {enrol("ann", writer)};
        bob = {enrol("bob", writer, {.registrations = 3})};
    }

    void fill_member() {
        for (std::size_t i = 0; i < consul::Agent::entries_max; ++i)
            ASSERT_EQ(add_service(std::to_string(i), ann, with_check), 200U);
    }

    Headers admin{};
    Headers ann{};
    Headers bob{};
};

TEST_F(ConsulTenants, NeitherSeeNorChangeEachOthersRegistrations) {
    add_service("db", bob, with_check);
    const auto before = get("/v1/agent/checks", bob)->json();
    ASSERT_EQ(before.size(), 1U);

    EXPECT_TRUE(services(ann).empty());
    EXPECT_TRUE(get("/v1/agent/checks", ann)->json().empty());
    EXPECT_EQ(put("/v1/agent/check/pass/service:db", "", ann)->status(), 500U);
    EXPECT_EQ(put("/v1/agent/check/register", R"({"Name":"c","TTL":"1h","ServiceID":"db"})", ann)
                  ->status(),
              500U);
    EXPECT_EQ(put("/v1/session/create", R"({"Checks":["service:db"]})", ann)->answer.value().body,
              "Missing check 'service:db' registration");
    put("/v1/agent/check/deregister/service:db", "", ann);
    put("/v1/agent/service/deregister/db", "", ann);

    EXPECT_EQ(get("/v1/agent/checks", bob)->json(), before);
}

TEST_F(ConsulTenants, CanUseTheSameId) {
    add_service("db", ann, R"(,"Port":1)");
    add_service("db", bob, R"(,"Port":2)");

    EXPECT_EQ(services(ann)["db"]["Port"], 1);
    EXPECT_EQ(services(bob)["db"]["Port"], 2);
}

TEST_F(ConsulTenants, AreVisibleToAnOperatorWhoCanDeregisterThem) {
    add_service("a", ann);
    add_service("b", bob);
    EXPECT_EQ(services(admin).size(), 2U);

    put("/v1/agent/service/deregister/b", "", admin);

    EXPECT_TRUE(services(bob).empty());
    EXPECT_EQ(services(ann).size(), 1U);
}

TEST_F(ConsulTenants, HaveOneLimitForServicesAndChecks) {
    const auto id = gateway.access()->rights_of_name("bob")->id();
    EXPECT_EQ(add_service("a", bob, with_check), 200U);

    EXPECT_EQ(add_service("b", bob, with_check), 500U);
    EXPECT_EQ(agent.count_of(id), 2U);
    EXPECT_EQ(add_check("c", bob), 200U);
    EXPECT_EQ(add_check("d", bob), 500U);
    EXPECT_THAT(put("/v1/agent/service/register", R"({"Name":"b"})", bob)->answer.value().body,
                ::testing::StartsWith("limit-reached: "));
    EXPECT_EQ(add_service("a", bob, with_check), 200U);
    EXPECT_EQ(add_service("b", ann), 200U);

    put("/v1/agent/service/deregister/a", "", bob);
    EXPECT_EQ(add_service("b", bob, with_check), 200U);
}

TEST_F(ConsulTenants, LeaveABoundedReserveForOperators) {
    fill_member();
    EXPECT_EQ(add_service("s", bob), 500U);
    EXPECT_EQ(add_check("c", bob), 500U);

    for (std::size_t i = 0; i < consul::Agent::operator_reserve; ++i)
        ASSERT_EQ(add_service(std::to_string(i), admin, with_check), 200U);

    EXPECT_EQ(add_service("s", admin), 500U);
    EXPECT_EQ(add_service("0", ann, with_check), 200U);
}

TEST_F(ConsulTenants, LoseTheirRegistrationsWhenTheyAreRemoved) {
    fill_member();

    change_access(statemachine::RemoveIdentity{"ann"});

    EXPECT_EQ(add_service("s", bob, with_check), 200U);
    EXPECT_EQ(services(admin).size(), 1U);
}

}  // namespace
}  // namespace gavel::api::testing
