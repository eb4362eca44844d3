#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "api/access/audit.h"
#include "tests/unit/api/desk.h"

namespace gavel::api {
namespace {

using nlohmann::json;
using ::testing::HasSubstr;
using ::testing::Not;

class RunsResource : public ::testing::Test {
protected:
    RunsResource() { desk.gateway.raise_level(); }

    std::shared_ptr<testing::FakeCall> start(const std::string& name, const json& body,
                                             testing::Desk::Headers headers = {}) {
        return desk.put("/v1/locks/" + name + "?ttl=1h", body.dump(), std::move(headers));
    }
    // `result` is the rest of the release's query.
    void run(const std::string& name, const json& body, const std::string& result = "&exit_code=0",
             const testing::Desk::Headers& headers = {}) {
        const std::string token = start(name, body, headers)->json().at("token").dump();
        EXPECT_EQ(desk.remove("/v1/locks/" + name + "?token=" + token + result, headers)->status(),
                  200U);
    }
    json job(const std::string& target) { return desk.get("/v1/runs/" + target)->json(); }
    std::string metrics(testing::Desk::Headers headers = {}) {
        return desk.get("/metrics", std::move(headers))->answer.value().body;
    }
    Header caller_with(const std::string& name, statemachine::Verbs verbs,
                       const std::string& prefix = "") {
        using statemachine::Realm;
        return desk.enrol(name, {.rules = {{Realm::locks, prefix, verbs},
                                           {Realm::members, "", statemachine::verb::read}}});
    }

    testing::Desk desk;
};

TEST_F(RunsResource, RejectsInvalidTermsAndNamesTheField) {
    const std::pair<json, std::string> cases[] = {{{{"once", ""}}, "once"},
                                                  {{{"once", 7}}, "once"},
                                                  {{{"once", "a\n"}}, "once"},
                                                  {{{"once", std::string(129, 'x')}}, "once"},
                                                  {{{"once", "a"}, {"mode", "shared"}}, "once"},
                                                  {{{"every", "1h"}, {"limit", 2}}, "every"},
                                                  {{{"every", "0s"}}, "every"},
                                                  {{{"every", "1.5s"}}, "every"},
                                                  {{{"every", "daily"}}, "every"},
                                                  {{{"every", "8784h1s"}}, "every"},
                                                  {{{"every", "1h"}, {"offset", "1h"}}, "offset"},
                                                  {{{"every", "1h"}, {"offset", "1ms"}}, "offset"},
                                                  {{{"once", "a"}, {"offset", "0s"}}, "offset"},
                                                  {{{"attempts", 1}}, "attempts"},
                                                  {{{"once", "a"}, {"attempts", 0}}, "attempts"},
                                                  {{{"once", "a"}, {"attempts", 17}}, "attempts"}};
    for (const auto& [body, field] : cases) {
        const auto call = start("a", body);
        EXPECT_EQ(call->code(), "malformed-body") << body;
        EXPECT_THAT(call->json().value("detail", ""), ::testing::StartsWith(field + ':'));
    }
    EXPECT_EQ(desk.post("/v1/locks", R"({"ttl":"1h","locks":[{"name":"a"}],"once":"a"})")->status(),
              400U);
    const json widest{{"once", std::string(128, 'x')},
                      {"every", "8784h"},
                      {"offset", "8783h59m59s"},
                      {"attempts", 16}};
    EXPECT_EQ(start("a", widest)->status(), 201U);
}

TEST_F(RunsResource, RejectsAnInvalidOrContradictoryResult) {
    for (const std::string query :
         {"exit_code=256", "exit_code=-1", "exit_code=", "started=no", "exit_code=0&started=false",
          "exit_code=0&force=true&reason=x", "started=false&force=true&reason=x"}) {
        EXPECT_EQ(desk.remove("/v1/locks/a?token=1&" + query)->code(), "bad-parameter") << query;
    }
}

TEST_F(RunsResource, RecordsHowEachAttemptEnded) {
    const json terms{{"once", "v1"}, {"attempts", 3}};
    for (const char* result : {"&exit_code=7", "&started=false", "&started=true", "&exit_code=0"})
        run("a", terms, result);

    json seen = json::array();
    const json runs = job("a").at("runs");
    for (const json& each : runs)
        seen.push_back({each.at("attempt"), each.at("state"), each.value("exit_code", json())});
    EXPECT_EQ(seen, json::parse(R"([[3,"succeeded",0],[2,"interrupted",null],[1,"failed",7]])"));
}

TEST_F(RunsResource, NamesTheClientsAddressAsTheHostUnlessTheSessionHasAName) {
    run("a", {{"once", "v1"}});
    run("a", {{"once", "v2"}, {"session_name", "web-1"}});
    const json runs = job("a").at("runs");
    EXPECT_EQ(runs.at(0).at("host"), "web-1");
    EXPECT_EQ(runs.at(1).at("host"), "192.0.2.1");
}

TEST_F(RunsResource, DescribesTheLatestRunOfALabelThatHasRun) {
    const json granted = start("a", {{"once", "v1"}})->json();
    EXPECT_EQ(granted.at("label"), "v1");
    EXPECT_EQ(granted.at("attempt"), 1);
    EXPECT_EQ(start("a", {{"once", "v1"}})->json().at("state"), "running");
    desk.remove("/v1/locks/a?exit_code=3&token=" + granted.at("token").dump());

    const json refused = start("a", {{"once", "v1"}})->json();
    EXPECT_EQ(refused.at("code"), "already-run");
    EXPECT_EQ(refused.at("retryable"), false);
    EXPECT_EQ(refused.at("token"), granted.at("token"));
    EXPECT_EQ(refused.at("state"), "failed");
    EXPECT_EQ(refused.at("exit_code"), 3);
}

TEST_F(RunsResource, RepeatsAGrantOnlyForTheSameLabelUnderAnIdempotencyKey) {
    const testing::Desk::Headers key{{"idempotency-key", "k"}};
    const json first = start("a", {{"once", "v1"}}, key)->json();
    EXPECT_EQ(start("a", {{"once", "v1"}}, key)->json(), first);
    EXPECT_EQ(start("a", {{"once", "v2"}}, key)->code(), "idempotency-key-reused");
}

TEST_F(RunsResource, PagesRunsNewestFirstAndJobsByName) {
    for (int i = 1; i <= 21; ++i) run("j/a", {{"once", std::to_string(i)}});
    for (const char* name : {"j/b", "k"}) run(name, {{"once", "x"}});

    const json first = job("j/a");
    EXPECT_EQ(first.at("run_count"), 21);
    EXPECT_EQ(first.at("runs").size(), 20U);
    const json second = job("j/a?cursor=" + first.at("next_cursor").get<std::string>());
    EXPECT_EQ(second.at("runs").at(0).at("label"), "1");
    EXPECT_FALSE(second.contains("next_cursor"));

    const json one = desk.get("/v1/runs?prefix=j/&limit=1")->json();
    EXPECT_EQ(one.at("items").at(0).at("last_run").at("label"), "21");
    const std::string cursor = "cursor=" + one.at("next_cursor").get<std::string>();
    const json rest = desk.get("/v1/runs?prefix=j/&" + cursor)->json().at("items");
    ASSERT_EQ(rest.size(), 1U);
    EXPECT_EQ(rest[0].at("name"), "j/b");
    EXPECT_EQ(job("j/a?" + cursor).at("code"), "bad-parameter");
}

TEST_F(RunsResource, ReportsAJobAsOverdueAfterOneAndAHalfPeriodsWithoutSuccess) {
    run("succeeded", {{"every", "10s"}});
    run("failed", {{"every", "10s"}}, "&exit_code=1");
    start("hangs", {{"every", "10s"}});
    run("aperiodic", {{"once", "x"}});
    for (const bool is_overdue : {false, true}) {
        desk.gateway.now += is_overdue ? 1 : 15'000;
        for (const std::string name : {"succeeded", "failed", "hangs"}) {
            EXPECT_EQ(job(name).at("overdue"), is_overdue) << name;
            EXPECT_THAT(metrics(), HasSubstr("gavel_job_overdue{lock=\"" + name + "\"} " +
                                             (is_overdue ? "1\n" : "0\n")));
        }
    }
    EXPECT_EQ(job("aperiodic").at("overdue"), false);
    run("failed", {{"every", "10s"}});
    EXPECT_EQ(job("failed").at("overdue"), false);
}

TEST_F(RunsResource, HasMetricsForEachJob) {
    run("a%22%5C", {{"once", "v1"}, {"every", "1h"}});
    run("a%22%5C", {{"once", "v2"}, {"every", "1h"}}, "&exit_code=1");
    start("a%22%5C", {{"once", "v3"}, {"every", "1h"}});
    desk.put("/v1/config/k?ttl=1h", "1");
    desk.gateway.now += 5'000;
    for (const char* sample :
         {R"(gavel_job_last_success_timestamp_seconds{lock="a\"\\"} 1700000000)",
          R"(gavel_job_period_seconds{lock="a\"\\"} 3600)",
          R"(gavel_job_consecutive_failures{lock="a\"\\"} 1)",
          R"(gavel_job_running_seconds{lock="a\"\\"} 5)", "gavel_jobs 1",
          "gavel_keys_with_ttl 1"}) {
        EXPECT_THAT(metrics(), HasSubstr('\n' + std::string(sample) + '\n'));
    }
}

TEST_F(RunsResource, TellsACallerThatMayOnlyAcquireNothingAboutTheRun) {
    desk.change_access(statemachine::EnableAccess{.is_closed = true});
    const Header runner = caller_with("runner", statemachine::verb::acquire);
    run("a", {{"once", "v1"}}, "&exit_code=3", {runner});

    const auto refused = start("a", {{"once", "v1"}}, {runner});
    EXPECT_EQ(refused->code(), "already-run");
    EXPECT_EQ(refused->field("Gavel-Partial"), "true");
    for (const char* field : {"token", "state", "exit_code"})
        EXPECT_FALSE(refused->json().contains(field)) << field;
    for (const char* target : {"/v1/runs", "/v1/runs/a"})
        EXPECT_EQ(desk.get(target, {runner})->status(), 403U);
    EXPECT_EQ(desk.remove("/v1/runs/a", {runner})->status(), 403U);
}

TEST_F(RunsResource, ListsAndMeasuresOnlyTheJobsThatTheCallerMayRead) {
    for (const char* name : {"own", "own-secret", "secret"}) run(name, {{"once", "x"}});
    desk.change_access(statemachine::EnableAccess{.is_closed = true});
    const Header reader = caller_with("reader", statemachine::verb::read, "own");

    const auto listed = desk.get("/v1/runs", {reader});
    EXPECT_EQ(listed->json().at("items").size(), 1U);
    EXPECT_EQ(listed->field("Gavel-Partial"), "true");
    EXPECT_THAT(metrics({reader}), HasSubstr("gavel_job_overdue{lock=\"own\"}"));
    EXPECT_THAT(metrics({reader}), Not(HasSubstr("secret")));
}

TEST_F(RunsResource, AuditsTheRemovalOfAJobByAnyCaller) {
    run("a", {{"once", "x"}});
    desk.change_access(statemachine::EnableAccess{.is_closed = true});
    const auto call =
        desk.remove("/v1/runs/a", {caller_with("janitor", statemachine::verb::break_lock)});
    EXPECT_EQ(call->status(), 200U);
    EXPECT_EQ(audit_event_of(*call), "operator");
}

TEST_F(RunsResource, NotifiesUserInterfacesOfARunAndOfAForgottenJob) {
    const auto pulse = desk.get("/v1/pulse?lock=a");
    const auto has_changed = [&] {
        desk.take_mail();
        desk.pass(std::chrono::milliseconds(200));
        return std::exchange(pulse->stream, {}).contains("event: changed");
    };
    has_changed();
    run("a", {{"once", "x"}});
    EXPECT_TRUE(has_changed());
    run("b", {{"once", "x"}});
    desk.remove("/v1/runs/b");
    EXPECT_FALSE(has_changed());
    desk.remove("/v1/runs/a");
    EXPECT_TRUE(has_changed());
}

}  // namespace
}  // namespace gavel::api
