#include "api/router.h"

#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>
#include <utility>

#include "tests/unit/api/contract.h"
#include "tests/unit/api/desk.h"
#include "tests/unit/api/route_samples.h"
#include "tests/unit/api/sample_issuer.h"

namespace gavel::api {
namespace {

using nlohmann::json;
using testing::Contract;
using testing::Desk;

TEST(Router, CountsAReadAgainstTheStreamLimitOnlyWhenItWaits) {
    Desk desk;
    desk.change_access(statemachine::EnableAccess{});
    const auto tenant = desk.enrol("tenant", {.is_operator = true}, {.streams = 1});
    const auto stream = desk.get("/v1/events?prefix=", {tenant});

    EXPECT_EQ(desk.get("/v1/config/a", {tenant})->status(), 404U);
    EXPECT_EQ(desk.get("/v1/config/a?wait=1s", {tenant})->code(), "limit-reached");
    desk.speaks_consul = true;
    EXPECT_EQ(desk.get("/v1/kv/a", {tenant})->status(), 404U);
    EXPECT_EQ(desk.get("/v1/kv/a?index=999", {tenant})->status(), 500U);
}

TEST(Router, KnowsWhatThereIs) {
    Desk desk;
    for (const auto* target :
         {"/page/", "/page/none.js", "/v1", "/v2/config/a", "/v1/configs", "/v1/sessions/",
          "/v1/sessions/s1/x", "/v1/sessions//keepalive", "//v1/config/a",
          "/v1/members/1/promote/x", "/v1/transactions/a", "/v1/history/a", "/livez/"}) {
        EXPECT_EQ(desk.get(target)->code(), "not-found") << target;
    }
}

TEST(Router, SaysWhichMethodsAreAllowed) {
    Desk desk;
    const auto call = desk.post("/v1/config/a", "x");
    EXPECT_EQ(call->status(), 405U);
    EXPECT_EQ(call->field("Allow"), "GET, HEAD, PUT, DELETE, OPTIONS");
    const auto options = desk.ask(Method::options, "/v1/sessions");
    EXPECT_EQ(options->status(), 204U);
    EXPECT_EQ(options->field("Allow"), "POST, GET, HEAD, OPTIONS");
    EXPECT_EQ(desk.ask(Method::other, "/v1/status")->status(), 405U);
    EXPECT_EQ(desk.ask(Method::options, "/nothing")->status(), 404U);
    const auto all = desk.ask(Method::options, "*");
    EXPECT_EQ(all->status(), 204U);
    EXPECT_EQ(all->field("Allow"), "GET, HEAD, PUT, DELETE, POST, OPTIONS");
}

TEST(Router, AnswersHeadLikeGet) {
    Desk desk;
    desk.put("/v1/config/a", "x");
    const auto call = desk.ask(Method::head, "/v1/config/a");
    EXPECT_EQ(call->status(), 200U);
    EXPECT_EQ(call->field("ETag"), "\"1\"");
}

TEST(Router, RefusesABodyWhereNoneIsTaken) {
    Desk desk;
    EXPECT_EQ(desk.ask(Method::get, "/v1/status", "x")->code(), "malformed-body");
    EXPECT_EQ(desk.ask(Method::remove, "/v1/config/a", "x")->code(), "malformed-body");
}

TEST(Router, TakesNoEmptyValueForAPermission) {
    Desk desk;
    desk.put("/v1/config/a/b", "x");
    const auto before = desk.gateway.submissions.size();
    for (const auto& call :
         {desk.remove("/v1/config/a?recursive="), desk.remove("/v1/locks/a?force=&reason=x"),
          desk.remove("/v1/members/2?force="), desk.post("/v1/leader?force="),
          desk.put("/v1/schemas/a/?force=", "{}")}) {
        EXPECT_EQ(call->code(), "bad-parameter");
    }
    EXPECT_EQ(desk.gateway.submissions.size(), before);
}

TEST(Router, RefusesAWriteThatIsToRestOnWhatItDoesNotTake) {
    Desk desk;
    for (const auto& terms :
         {Desk::Headers{{"if-none-match", "*"}}, Desk::Headers{{"if-match", "\"1\""}},
          Desk::Headers{{"gavel-lock", "a;token=1"}}}) {
        for (const auto& call :
             {desk.put("/v1/schemas/a/", "{}", terms), desk.remove("/v1/schemas/a/", terms),
              desk.put("/v1/quotas", R"({"keys":1})", terms), desk.remove("/v1/quotas/a", terms),
              desk.put("/v1/locks/a?ttl=5s", "", terms), desk.post("/v1/sessions", "", terms),
              desk.remove("/v1/locks/a?force=true&reason=x", terms),
              desk.remove("/v1/members/2", terms)}) {
            EXPECT_EQ(call->code(), "unsupported-header") << terms[0].name;
        }
    }
    const Desk::Headers condition{{"if-none-match", "*"}};
    const auto* nothing = R"({"then":[{"get":{"key":"a"}}]})";
    EXPECT_EQ(desk.post("/v1/transactions", nothing, condition)->code(), "unsupported-header");
    EXPECT_EQ(desk.post("/v1/rollback", R"({"key":"a","to_revision":0})", condition)->code(),
              "unsupported-header");
    for (const auto* field :
         {"if-unmodified-since", "content-range", "gavel-lok", "gavel-session"}) {
        EXPECT_EQ(desk.put("/v1/config/a", "x", {{field, "x"}})->code(), "unsupported-header")
            << field;
    }
    EXPECT_TRUE(desk.gateway.submissions.empty());
}

TEST(Router, LetsPassWhatARequestDoesNotRestOn) {
    Desk desk;
    const auto session = "s" + std::to_string(desk.gateway.open_session());
    const Desk::Headers guard{{"gavel-lock", "a;token=1"}};
    EXPECT_EQ(desk.get("/v1/quotas", {{"if-none-match", "*"}, {"gavel-lock", "x"}})->status(),
              200U);
    EXPECT_EQ(desk.post("/v1/sessions/" + session + "/keepalive", "", guard)->status(), 200U);
    desk.put("/v1/locks/a", R"({"session":")" + session + "\"}");
    EXPECT_EQ(desk.remove("/v1/locks/a?session=" + session, guard)->status(), 200U);
    EXPECT_EQ(desk.remove("/v1/sessions/" + session, guard)->status(), 204U);
    // A copy of what another answer had.
    const Desk::Headers copied{{"gavel-revision", "7"}, {"gavel-version", "1"}};
    EXPECT_EQ(desk.put("/v1/config/a", "x", copied)->status(), 201U);
    const Desk::Headers both{{"if-unmodified-since", "x"}, {"if-match", "*"}};
    EXPECT_EQ(desk.put("/v1/config/a", "y", both)->status(), 200U);
}

TEST(Router, ReplacesOnlyWhatIsThereWhenAskedTo) {
    Desk desk;
    const Desk::Headers there{{"if-match", "*"}};
    const std::string quota = R"({"keys":9})";
    for (const auto& [target, body] :
         {std::pair<std::string, std::string>{"/v1/schemas/a/", "{}"}, {"/v1/quotas/a/", quota}}) {
        const auto refused = desk.put(target, body, there);
        EXPECT_EQ(refused->code(), "precondition-failed") << target;
        EXPECT_EQ(refused->json()["revision"], 0);
        desk.put(target, body);
        EXPECT_EQ(desk.put(target, body, there)->status(), 200U) << target;
        EXPECT_EQ(desk.remove(target, there)->status(), 200U) << target;
    }
    EXPECT_EQ(desk.put("/v1/quotas", quota, there)->status(), 200U);
    EXPECT_EQ(desk.put("/v1/locks/a?ttl=5s", "", there)->status(), 201U);
    EXPECT_EQ(desk.post("/v1/sessions", "", there)->status(), 201U);
}

TEST(Router, AnswersARepeatThoughWhatItReplacedIsGoneSince) {
    Desk desk;
    const std::string quota = R"({"keys":9})";
    struct Case {
        std::string target{}, body{}, key{};
    };
    for (const auto& [target, body, key] :
         {Case{"/v1/schemas/a/", "{}", "1"}, Case{"/v1/schemas/a/?force=true", "{}", "2"},
          Case{"/v1/quotas/a/", quota, "3"}}) {
        const Desk::Headers terms{{"if-match", "*"}, {"idempotency-key", key}};
        desk.put(target, body);
        const auto first = desk.put(target, body, terms);
        ASSERT_EQ(first->status(), 200U) << target;
        desk.remove(target.substr(0, target.find('?')));

        const auto again = desk.put(target, body, terms);
        ASSERT_EQ(again->status(), 200U) << target;
        EXPECT_EQ(again->json(), first->json()) << target;
        EXPECT_EQ(desk.put(target, body + " ", terms)->code(), "idempotency-key-reused") << target;
        EXPECT_EQ(desk.put(target, body, {{"if-match", "*"}})->code(), "precondition-failed")
            << target;
    }
    const Desk::Headers unfit{{"if-match", "*"}, {"idempotency-key", std::string(256, 'k')}};
    EXPECT_EQ(desk.put("/v1/quotas/a/", quota, unfit)->code(), "bad-header");
}

TEST(Router, RefusesAMalformedIdempotencyKeyBeforeItReadsTheState) {
    Desk desk;
    desk.gateway.raise_level();
    desk.transport.is_socket_operator = true;
    desk.change_access(statemachine::EnableAccess{});
    const std::string missing = "/v1/access/policies/a?now=true", body = R"({"operator":false})";
    EXPECT_EQ(desk.put(missing, body, {{"idempotency-key", "k"}})->status(), 404U);
    EXPECT_EQ(desk.put(missing, body, {{"idempotency-key", "a b"}})->code(), "bad-header");
}

TEST(Router, TakesACursorOnlyWhereItWasGivenOut) {
    Desk desk;
    desk.gateway.open_session();
    const std::vector<std::string> lists{
        "/v1/config?prefix=a", "/v1/config?prefix=b", "/v1/locks?prefix=1", "/v1/locks?prefix=s",
        "/v1/sessions?",       "/v1/history?key=a",   "/v1/history?key=b"};
    for (const auto* name : {"a", "a", "a1", "b", "b", "b1"}) {
        desk.put(std::string("/v1/config/") + name, "x");
    }
    for (const auto* name : {"1", "12", "s1", "s2"}) {
        desk.put(std::string("/v1/locks/") + name, R"({"session":"s1"})");
    }
    desk.gateway.open_session();

    for (const auto& from : lists) {
        const auto first = desk.get(from + "&limit=1")->json();
        ASSERT_TRUE(first.contains("next_cursor")) << from;
        const std::string cursor = "&cursor=" + std::string(first["next_cursor"]);
        for (const auto& to : lists) {
            EXPECT_EQ(desk.get(to + cursor)->status(), from == to ? 200U : 400U) << from << to;
        }
    }
}

TEST(Router, SaysThatABodyIsMissing) {
    Desk desk;
    for (const auto& call :
         {desk.put("/v1/locks/a"), desk.post("/v1/locks"), desk.post("/v1/transactions"),
          desk.post("/v1/rollback"), desk.put("/v1/quotas"), desk.put("/v1/schemas/a"),
          desk.post("/v1/members"), desk.put("/v1/members")}) {
        EXPECT_NE(std::string(call->json()["detail"]).find("is missing"), std::string::npos)
            << call->json();
    }
    EXPECT_EQ(desk.put("/v1/config/a", "", {{"content-type", "application/json"}})->code(),
              "value-not-json");
}

TEST(Router, RefusesABodyThatIsEncoded) {
    Desk desk;
    for (const auto* coding : {"gzip", "br", "GZIP", "identity, gzip", "identity gzip", "x"}) {
        const auto call = desk.put("/v1/config/a", "\x1f\x8b", {{"content-encoding", coding}});
        EXPECT_EQ(call->status(), 415U) << coding;
        EXPECT_EQ(call->code(), "unsupported-encoding") << coding;
        EXPECT_EQ(call->field("Accept-Encoding"), "identity") << coding;
    }
    EXPECT_TRUE(desk.gateway.submissions.empty());
    for (const auto* coding : {"identity", "Identity", "", "identity, identity", ", identity"}) {
        const auto call = desk.put("/v1/config/a", "x", {{"content-encoding", coding}});
        EXPECT_LT(call->status(), 300U) << coding;
    }
    EXPECT_EQ(desk.get("/v1/config/a", {{"content-encoding", "gzip"}})->status(), 200U)
        << "there is nothing that could be encoded";
}

TEST(OpenApi, HasEachRouteAndNoOther) {
    const auto& document = Contract::document();
    std::set<std::string> documented, served;
    for (const auto& [path, item] : document.at("paths").items()) {
        for (const auto& [method, operation] : item.items()) {
            if (method != "parameters") documented.insert(method + ' ' + path);
        }
    }
    for (const auto& route : routes()) {
        std::string method(to_string(route.method));
        for (char& c : method) c = static_cast<char>(c - 'A' + 'a');
        served.insert(method + ' ' + route.template_text());
    }
    EXPECT_EQ(documented, served);
}

TEST(OpenApi, HasEachQueryParameterAndNoOther) {
    const auto& document = Contract::document();
    const auto resolve = [&](json value) {
        if (!value.contains("$ref")) return value;
        return document.at(json::json_pointer(std::string(value["$ref"]).substr(1)));
    };
    for (const auto& route : routes()) {
        std::string method(to_string(route.method));
        for (char& c : method) c = static_cast<char>(c - 'A' + 'a');
        const auto& operation = document.at("paths").at(route.template_text()).at(method);
        std::set<std::string> documented;
        for (const auto& given : operation.value("parameters", json::array())) {
            const auto parameter = resolve(given);
            if (parameter["in"] == "query") documented.insert(parameter["name"]);
        }
        const std::set<std::string> served(route.parameters.begin(), route.parameters.end());
        EXPECT_EQ(documented, served) << method << ' ' << route.template_text();
        EXPECT_EQ(operation.contains("requestBody"), route.takes_body) << route.template_text();
    }
}

// Asks for everything that can become of each route, and notes what did.
class Rounds {
public:
    void see(Desk& desk, Method method, const std::string& target, const std::string& body = "",
             Desk::Headers headers = {}) {
        const auto call = desk.ask(method, target, body, std::move(headers));
        ASSERT_LT(call->route, routes().size()) << target;
        ASSERT_NE(call->status(), 0U) << target;
        seen[call->route].insert(std::to_string(call->status()));
    }
    // Those that any request meets which asks the state.
    void see_failures(Desk& desk, Method method, const std::string& target,
                      const std::string& body = "") {
        see(desk, method, target + "?nonsense=1", body);
        desk.gateway.failure = core::Failure{core::Failure::Kind::no_leader};
        see(desk, method, target, body);
        desk.gateway.failure = core::Failure{core::Failure::Kind::timed_out};
        see(desk, method, target, body);
        desk.gateway.failure.reset();
    }
    // Those that any write meets, by its Idempotency-Key.
    void see_keys(Method method, const std::string& target, const std::string& body = "") {
        Desk desk({}, {.idempotency_keys = 1});
        desk.ask(Method::put, "/v1/config/other", "1", {{"idempotency-key", "k"}});
        see(desk, method, target, body, {{"idempotency-key", "k"}});
        see(desk, method, target, body, {{"idempotency-key", "another"}});
    }

    std::map<std::size_t, std::set<std::string>> seen{};
};

void see_sessions_and_locks(Rounds& rounds) {
    using M = Method;
    Desk desk({}, {.sessions = 2, .locks_held = 1});
    rounds.see(desk, M::post, "/v1/sessions");
    rounds.see(desk, M::post, "/v1/sessions");
    rounds.see(desk, M::post, "/v1/sessions");
    rounds.see(desk, M::get, "/v1/sessions");
    rounds.see(desk, M::get, "/v1/sessions/s1");
    rounds.see(desk, M::get, "/v1/sessions/s9");
    rounds.see(desk, M::post, "/v1/sessions/s1/keepalive");
    rounds.see(desk, M::post, "/v1/sessions/s9/keepalive");
    const std::string one = R"({"session":"s1"})", two = R"({"session":"s2"})";
    rounds.see(desk, M::put, "/v1/locks/a", one);
    rounds.see(desk, M::put, "/v1/locks/a", one);
    rounds.see(desk, M::put, "/v1/locks/a", two);
    rounds.see(desk, M::put, "/v1/locks/a", R"({"session":"s9"})");
    rounds.see(desk, M::put, "/v1/locks/b", two);
    rounds.see(desk, M::put, "/v1/locks/b", two, {{"content-encoding", "gzip"}});
    rounds.see(desk, M::post, "/v1/sessions", "", {{"content-encoding", "gzip"}});
    rounds.see(desk, M::get, "/v1/locks/a");
    rounds.see(desk, M::get, "/v1/locks/a?token=1");
    rounds.see(desk, M::get, "/v1/locks");
    rounds.see(desk, M::remove, "/v1/locks/a?session=s1");
    rounds.see(desk, M::remove, "/v1/locks/a?session=s1");
    desk.gateway.spares_room = true;
    rounds.see(desk, M::put, "/v1/locks/c", one);
    rounds.see(desk, M::post, "/v1/sessions");
    desk.gateway.spares_room = false;
    rounds.see(desk, M::remove, "/v1/sessions/s1");
    rounds.see(desk, M::remove, "/v1/sessions/s1");
    desk.gateway.raise_level();
    rounds.see(desk, M::put, "/v1/locks/d", two);
    rounds.see(desk, M::remove, "/v1/locks/d?force=true&ask_first=true&reason=x");
    rounds.see(desk, M::remove, "/v1/sessions/s2?force=true");
    rounds.see(desk, M::post, "/v1/sessions/s2/end");
    rounds.see(desk, M::post, "/v1/sessions/s2/end");
    rounds.see_failures(desk, M::post, "/v1/sessions/s1/end");
    rounds.see_keys(M::post, "/v1/sessions/s1/end");
    Desk shared;
    shared.change_access(statemachine::EnableAccess{});
    shared.gateway.raise_level();
    const auto owner = shared.enrol("owner", {.is_operator = true});
    const auto admin = shared.enrol("admin", {.is_operator = true});
    const std::string foreign =
        shared.put("/v1/locks/a?ttl=10s", "", {owner})->json().at("session");
    rounds.see(shared, M::post, "/v1/sessions/" + foreign + "/end", "", {admin});
    rounds.see(shared, M::remove, "/v1/lock-pause", "", {admin});

    rounds.see_failures(desk, M::post, "/v1/sessions");
    rounds.see_failures(desk, M::get, "/v1/sessions");
    rounds.see_failures(desk, M::get, "/v1/sessions/s1");
    rounds.see_failures(desk, M::remove, "/v1/sessions/s1");
    rounds.see_failures(desk, M::post, "/v1/sessions/s1/keepalive");
    rounds.see_failures(desk, M::get, "/v1/locks");
    rounds.see_failures(desk, M::get, "/v1/locks/a");
    rounds.see_failures(desk, M::put, "/v1/locks/a", one);
    desk.gateway.failure = core::Failure{core::Failure::Kind::outcome_unknown};
    rounds.see(desk, M::remove, "/v1/locks/a?session=s1");
    desk.gateway.failure = core::Failure{core::Failure::Kind::no_leader};
    rounds.see(desk, M::remove, "/v1/locks/a?session=s1");
    rounds.see(desk, M::remove, "/v1/locks/a");
    rounds.see_keys(M::post, "/v1/sessions");
    rounds.see_keys(M::remove, "/v1/sessions/s1");
    rounds.see_keys(M::put, "/v1/locks/a", one);
    rounds.see_keys(M::remove, "/v1/locks/a?session=s1");
}

void see_several_locks(Rounds& rounds) {
    Desk desk({}, {.locks_held = 2});
    desk.gateway.open_session("one");
    desk.gateway.open_session("two");
    const auto ask = [](const std::string& session, const std::string& names) {
        return R"({"session":")" + session + R"(","locks":[)" + names + "]}";
    };
    const std::string both = ask("s1", R"({"name":"a"},{"name":"b"})");
    const std::string other = ask("s2", R"({"name":"c"})");
    rounds.see(desk, Method::post, "/v1/locks", both);
    rounds.see(desk, Method::post, "/v1/locks", both);
    rounds.see(desk, Method::post, "/v1/locks", ask("s2", R"({"name":"a"})"));
    rounds.see(desk, Method::post, "/v1/locks", ask("s9", R"({"name":"a"})"));
    rounds.see(desk, Method::post, "/v1/locks", other);
    rounds.see(desk, Method::post, "/v1/locks", other, {{"content-encoding", "gzip"}});
    rounds.see_failures(desk, Method::post, "/v1/locks", other);
    rounds.see_keys(Method::post, "/v1/locks", other);
    Desk contended;
    contended.gateway.raise_level();
    contended.put("/v1/locks/a?ttl=10s");
    const Desk::Headers queue{{"queue-for", "250ms"}};
    rounds.see(contended, Method::put, "/v1/locks/a?ttl=10s", "", queue);
    rounds.see(contended, Method::post, "/v1/locks", R"({"ttl":"5s","locks":[{"name":"a"}]})",
               queue);
    rounds.see(desk, Method::put, "/v1/quotas", R"({"sessions":0})");
    rounds.see(desk, Method::post, "/v1/locks", R"({"ttl":"5s","locks":[{"name":"c"}]})");
}

void see_keys_and_watches(Rounds& rounds) {
    using M = Method;
    Desk desk({}, {.keys = 1, .history_changes = 2});
    rounds.see(desk, M::put, "/v1/config/a", "1");
    rounds.see(desk, M::put, "/v1/config/a", "2");
    rounds.see(desk, M::put, "/v1/config/b", "1");
    rounds.see(desk, M::put, "/v1/config/a", "3", {{"if-match", "\"9\""}});
    rounds.see(desk, M::put, "/v1/config/a", std::string((1 << 20) + 1, 'x'));
    rounds.see(desk, M::put, "/v1/config/a", "x", {{"content-encoding", "gzip"}});
    rounds.see(desk, M::get, "/v1/config/a");
    rounds.see(desk, M::get, "/v1/config/a", "", {{"if-none-match", "*"}});
    rounds.see(desk, M::get, "/v1/config/a", "", {{"if-match", "\"9\""}});
    rounds.see(desk, M::get, "/v1/config/b");
    rounds.see(desk, M::get, "/v1/config");
    rounds.see(desk, M::remove, "/v1/config/a", "", {{"if-match", "\"9\""}});
    rounds.see(desk, M::remove, "/v1/config/a");
    rounds.see(desk, M::remove, "/v1/config/a");
    for (int i = 0; i < 3; ++i) desk.gateway.put("a", "v");
    for (const std::string path : {"/v1/watch", "/v1/events"}) {
        for (const char* query : {"?prefix=", "", "?prefix=&since=99", "?prefix=&since=1"})
            rounds.see(desk, M::get, path + query);
        desk.gateway.failure = core::Failure{core::Failure::Kind::overloaded};
        rounds.see(desk, M::get, path + "?prefix=");
        desk.gateway.failure.reset();
    }
    const std::string all = R"({"prefixes":[""]})";
    for (const char* query : {"", "?since=99", "?since=1"})
        rounds.see(desk, M::post, std::string("/v1/watch") + query, all);
    rounds.see(desk, M::post, "/v1/watch", all, {{"content-encoding", "gzip"}});
    rounds.see_failures(desk, M::post, "/v1/watch", all);

    rounds.see_failures(desk, M::get, "/v1/config");
    rounds.see_failures(desk, M::get, "/v1/config/a");
    rounds.see_failures(desk, M::put, "/v1/config/a", "1");
    rounds.see_failures(desk, M::remove, "/v1/config/a");
    rounds.see_keys(M::put, "/v1/config/a", "1");
    rounds.see_keys(M::remove, "/v1/config/a");
}

void see_batches(Rounds& rounds) {
    const std::string part = "GET /v1/config/a HTTP/1.1\r\n\r\n";
    std::string too_many;
    for (int i = 0; i < 257; ++i) too_many += part;
    Desk desk;
    for (const auto& body : {part, too_many, std::string("GET")})
        rounds.see(desk, Method::post, "/v1/batch", body);
    rounds.see(desk, Method::post, "/v1/batch", part, {{"content-encoding", "gzip"}});
    const auto share = desk.answers.take(2 * desk.options.answers_bytes_max);
    rounds.see(desk, Method::post, "/v1/batch", part);
}

void see_transactions(Rounds& rounds) {
    using M = Method;
    const Desk::Headers guarded{{"gavel-lock", "l;token=9"}};
    const std::string target = "/v1/transactions";
    const std::string put = R"({"then":[{"put":{"key":"a","value":"1"}}]})";
    Desk desk({}, {.keys = 1});
    rounds.see(desk, M::post, target, put);
    rounds.see(desk, M::post, target, "{}");
    rounds.see(desk, M::post, target, put, {{"content-encoding", "gzip"}});
    rounds.see(desk, M::post, target, put, guarded);
    rounds.see(desk, M::post, target, R"({"then":[{"put":{"key":"b","value":"1"}}]})");
    rounds.see(desk, M::post, target,
               R"({"then":[{"put":{"key":"a","value":"1","session":"s9"}}]})");
    rounds.see(
        desk, M::post, target,
        R"({"then":[{"put":{"key":"a","value":")" + std::string((1 << 20) + 1, 'x') + R"("}}]})");
    rounds.see_failures(desk, M::post, target, put);
    rounds.see_keys(M::post, target, put);

    rounds.see(desk, M::put, "/v1/config/a?session=s9", "1");
    rounds.see(desk, M::put, "/v1/config/a", "1", guarded);
    rounds.see(desk, M::remove, "/v1/config/a", "", guarded);
    rounds.see(desk, M::remove, "/v1/config/a?recursive=true");
}

void see_history(Rounds& rounds) {
    using M = Method;
    Desk desk({}, {.keys = 2, .versions_per_key = 2, .rolled_back_keys = 1});
    desk.put("/v1/config/a", "1");
    for (int i = 0; i < 4; ++i) desk.put("/v1/config/b", "1");
    rounds.see(desk, M::get, "/v1/config/b?revision=2");
    rounds.see(desk, M::get, "/v1/config?revision=2");
    rounds.see(desk, M::get, "/v1/history?key=b");
    rounds.see(desk, M::get, "/v1/history?key=b&from=4&to=5");
    rounds.see(desk, M::get, "/v1/history?key=b&from=2");
    rounds.see(desk, M::get, "/v1/history?key=never");
    rounds.see(desk, M::get, "/v1/history?key=b&from=99");
    rounds.see(desk, M::get, "/v1/config/b?revision=99");
    rounds.see(desk, M::get, "/v1/config?revision=99");
    rounds.see(desk, M::post, "/v1/rollback", R"({"key":"b","to_revision":99})");
    rounds.see_failures(desk, M::get, "/v1/history");
    desk.gateway.failure = core::Failure{core::Failure::Kind::no_leader};
    rounds.see(desk, M::get, "/v1/history?key=b");
    desk.gateway.failure = core::Failure{core::Failure::Kind::timed_out};
    rounds.see(desk, M::get, "/v1/history?key=b");
    desk.gateway.failure.reset();

    const std::string a = R"({"key":"a","to_revision":1})";
    rounds.see(desk, M::post, "/v1/rollback", a);
    rounds.see(desk, M::post, "/v1/rollback?dry_run", a);
    rounds.see(desk, M::post, "/v1/rollback", a, {{"content-encoding", "gzip"}});
    rounds.see(desk, M::post, "/v1/rollback", R"({"key":"b","to_revision":2})");
    rounds.see(desk, M::post, "/v1/rollback?dry_run", R"({"all":true,"to_revision":0})");
    rounds.see_failures(desk, M::post, "/v1/rollback", a);
    rounds.see_keys(M::post, "/v1/rollback", a);
    Desk newest;
    newest.gateway.raise_level();
    newest.put("/v1/config/a", "1");
    rounds.see(newest, M::post, "/v1/rollback", R"({"key":"a","to_revision":0,"if_as_at":0})");
    rounds.see(newest, M::post, "/v1/rollback", R"({"key":"never","to_revision":0})");
    // Nothing may come back where there is no room.
    const auto gone = desk.put("/v1/config/b", "1")->json().at("revision").get<int>();
    desk.remove("/v1/config/b");
    desk.put("/v1/config/c", "1");
    rounds.see(desk, M::post, "/v1/rollback",
               R"({"key":"b","to_revision":)" + std::to_string(gone) + "}");
}

void see_points(Rounds& rounds) {
    using M = Method;
    Desk old;
    Desk desk;
    desk.gateway.raise_level();
    for (const char* value : {"1", "2", "3"}) desk.put("/v1/config/a", value);
    desk.transport.is_socket_operator = true;
    desk.remove("/v1/history?key=a");
    for (const std::string start :
         {"/v1/revision?at=", "/v1/log?until=", "/v1/diff?from=", "/v1/config?revision=",
          "/v1/watch?prefix=&since=", "/v1/events?prefix=&since="}) {
        rounds.see(old, M::get, start + "1h");
        rounds.see(desk, M::get, start + "none");
        rounds.see(desk, M::get, start + "1h");
    }
    rounds.see(old, M::post, "/v1/watch?since=1h", R"({"prefixes":[""]})");
    rounds.see(desk, M::post, "/v1/watch?since=none", R"({"prefixes":[""]})");
    const std::string now =
        std::to_string(desk.get("/v1/config")->json().at("revision").get<int>());
    for (const std::string& target : {"/v1/revision?at=" + now, "/v1/diff?from=" + now,
                                      std::string("/v1/log"), std::string("/v1/deleted")}) {
        rounds.see(desk, M::get, target);
        rounds.see_failures(desk, M::get, target);
    }
}

void see_trees(Rounds& rounds) {
    using M = Method;
    const std::string tag = "/v1/tags/v?prefix=a/";
    const auto tree = [](const std::string& value, const std::string& more = "") {
        return R"({"prefix":"a/","keys":[{"key":"k","value":")" + value + R"("}])" + more + '}';
    };
    Desk desk({}, {.versions_per_key = 1});
    desk.gateway.refuses_what_the_level_lacks = true;
    rounds.see(desk, M::post, "/v1/apply", tree("1"));
    rounds.see(desk, M::remove, tag);
    desk.gateway.raise_level();
    const auto first = desk.post("/v1/apply", tree("1"))->json().at("revision").dump();
    for (const char* value : {"2", "3", "4"}) rounds.see(desk, M::post, "/v1/apply", tree(value));
    rounds.see(desk, M::post, "/v1/apply", tree("5", R"(,"if_as_at":)" + first));
    rounds.see(desk, M::post, "/v1/apply", tree("5", R"(,"if_as_at":"v")"));
    rounds.see(desk, M::post, "/v1/apply", tree(std::string((1 << 20) + 1, 'x')));
    rounds.see(desk, M::post, "/v1/apply", tree("5"), {{"content-encoding", "gzip"}});
    rounds.see(desk, M::put, tag, R"({"revision":)" + first + '}');
    rounds.see(desk, M::put, tag, "{}", {{"content-encoding", "gzip"}});
    rounds.see(desk, M::put, "/v1/tags/v?prefix=b/");
    for (int i = 0; i < 2; ++i) rounds.see(desk, M::put, tag);
    desk.put("/v1/config/a/k", "5");
    rounds.see(desk, M::post, "/v1/apply", tree("6", R"(,"if_as_at":"v")"));
    rounds.see(desk, M::get, "/v1/tags");
    for (int i = 0; i < 2; ++i) rounds.see(desk, M::remove, tag);
    rounds.see_failures(desk, M::post, "/v1/apply", tree("6"));
    const Desk::Headers used_key{{"idempotency-key", "k"}};
    desk.put("/v1/config/other", "1", used_key);
    rounds.see_failures(desk, M::get, "/v1/tags");
    for (const M method : {M::put, M::remove}) {
        rounds.see(desk, method, "/v1/tags/v");
        for (const auto kind : {core::Failure::Kind::no_leader, core::Failure::Kind::timed_out}) {
            desk.gateway.failure = core::Failure{kind};
            rounds.see(desk, method, tag);
        }
        desk.gateway.failure.reset();
        rounds.see(desk, method, tag, "", used_key);
    }
    rounds.see(desk, M::post, "/v1/apply", tree("6"), used_key);
    desk.gateway.spares_room = true;
    rounds.see(desk, M::post, "/v1/apply", tree("longer"));
    rounds.see(desk, M::put, tag);
}

void see_runs(Rounds& rounds) {
    using M = Method;
    const std::string job = "/v1/runs/a";
    Desk desk;
    desk.gateway.raise_level();
    const auto token = desk.put("/v1/locks/a?ttl=10s", R"({"once":"x"})")->json().at("token");
    rounds.see(desk, M::get, "/v1/runs");
    rounds.see(desk, M::get, job);
    rounds.see(desk, M::remove, job);
    desk.remove("/v1/locks/a?token=" + token.dump());
    for (int i = 0; i < 2; ++i) rounds.see(desk, M::remove, job);
    rounds.see(desk, M::get, job);
    rounds.see_failures(desk, M::get, "/v1/runs");
    for (const M method : {M::get, M::remove}) rounds.see_failures(desk, method, job);
    const Desk::Headers used_key{{"idempotency-key", "k"}};
    desk.put("/v1/config/other", "1", used_key);
    rounds.see(desk, M::remove, job, "", used_key);
}

void see_schemas(Rounds& rounds) {
    using M = Method;
    const std::string target = "/v1/schemas/app/", numbers = R"({"type":"integer"})";
    const Desk::Headers as_json{{"content-type", "application/json"}};
    Desk desk;
    rounds.see(desk, M::get, target);
    rounds.see(desk, M::remove, target);
    rounds.see(desk, M::put, target, numbers, {{"if-match", "*"}});
    rounds.see(desk, M::put, "/v1/config/app/a", "x");
    rounds.see(desk, M::put, target, numbers);
    rounds.see(desk, M::put, target + "?check", numbers);
    rounds.see(desk, M::put, target + "?force", numbers);
    rounds.see(desk, M::put, target, "nonsense");
    rounds.see(desk, M::put, target, std::string((1 << 20) + 1, ' '));
    rounds.see(desk, M::put, target, numbers, {{"content-encoding", "gzip"}});
    rounds.see(desk, M::put, "/v1/config/app/a", "\"x\"", as_json);
    rounds.see(desk, M::get, target);
    rounds.see(desk, M::get, "/v1/schemas");
    rounds.see(desk, M::remove, target);
    rounds.see_failures(desk, M::get, target);
    rounds.see_failures(desk, M::get, "/v1/schemas");
    rounds.see_failures(desk, M::put, target + "?force", numbers);
    rounds.see_failures(desk, M::remove, target);
    rounds.see_keys(M::put, target, numbers);
    rounds.see_keys(M::remove, target);
    desk.gateway.spares_room = true;
    rounds.see(desk, M::put, target + "?force", numbers);
}

void see_quotas(Rounds& rounds) {
    using M = Method;
    const std::string bounds = R"({"keys":1})";
    for (const std::string target : {"/v1/quotas", "/v1/quotas/app/"}) {
        Desk desk;
        rounds.see(desk, M::remove, target);
        rounds.see(desk, M::put, target, bounds);
        rounds.see(desk, M::put, target, bounds, {{"content-encoding", "gzip"}});
        rounds.see(desk, M::remove, target);
        desk.gateway.spares_room = true;
        rounds.see(desk, M::put, target, bounds);
        rounds.see_failures(desk, M::put, target, bounds);
        rounds.see_failures(desk, M::remove, target);
        rounds.see_keys(M::put, target, bounds);
        rounds.see_keys(M::remove, target);
    }
    Desk desk;
    rounds.see(desk, M::put, "/v1/quotas/app/", bounds, {{"if-match", "*"}});
    rounds.see(desk, M::get, "/v1/quotas");
    rounds.see_failures(desk, M::get, "/v1/quotas");
}

void see_operations(Rounds& rounds) {
    Desk desk;
    for (const auto* target : {"/v1/members", "/v1/status", "/livez", "/readyz", "/metrics",
                               "/openapi.yaml", "/openapi.json", "/v1/backup", "/v1/health",
                               "/v1/pulse", "/v1/changes", "/", "/page/gavel.css"}) {
        rounds.see(desk, Method::get, target);
        rounds.see(desk, Method::get, std::string(target) + "?nonsense=1");
    }
    rounds.see_failures(desk, Method::get, "/v1/backup");
    rounds.see_failures(desk, Method::post, "/v1/backup/confirm");
    rounds.see_failures(desk, Method::get, "/v1/changes");
    rounds.see(desk, Method::get, "/page/none.js");
    desk.gateway.edit_status().ready = false;
    rounds.see(desk, Method::get, "/readyz");
}

void see_members(Rounds& rounds) {
    using M = Method;
    const std::string n3 = R"({"name":"n3","peer_address":"db3:7500"})", one = R"({"voters":[1]})";
    const std::pair<M, std::string> changes[] = {{M::post, "/v1/members"},
                                                 {M::put, "/v1/members"},
                                                 {M::remove, "/v1/members/2"},
                                                 {M::post, "/v1/members/1/promote"},
                                                 {M::post, "/v1/members/2/demote"}};
    for (const auto& [method, target] : changes) {
        const std::string body = target != "/v1/members" ? "" : method == M::post ? n3 : one;
        Desk desk({.request_timeout = {}});
        rounds.see(desk, method, target + "?dry_run", body);
        rounds.see(desk, method, target + "?epoch=9", body);
        rounds.see_failures(desk, method, target, body);
        rounds.see_keys(method, target, body);
        desk.gateway.fills = false;
        rounds.see(desk, method, target, body);
    }
    Desk desk;
    for (const auto& [method, target] :
         {std::pair{M::remove, "/v1/members/9"}, std::pair{M::post, "/v1/members/9/promote"},
          std::pair{M::post, "/v1/members/9/demote"}, std::pair{M::get, "/v1/members/9"},
          std::pair{M::get, "/v1/members/1"}, std::pair{M::get, "/v1/members/1?nonsense=1"}}) {
        rounds.see(desk, method, target);
    }
    rounds.see(desk, M::put, "/v1/members", R"({"voters":[9]})");
    rounds.see(desk, M::put, "/v1/members", one, {{"content-encoding", "gzip"}});
    rounds.see(desk, M::post, "/v1/members", n3, {{"content-encoding", "gzip"}});
    for (const auto* body :
         {"", "{}", "[]", R"({"member_id":1})", R"({"member_id":2})", R"({"member_id":9})"}) {
        rounds.see(desk, M::post, "/v1/leader", body);
    }
    rounds.see(desk, M::post, "/v1/leader", "{}", {{"content-encoding", "gzip"}});
    rounds.see_failures(desk, M::post, "/v1/leader");
    // Promoting changes something, too.
    Desk learner({.request_timeout = {}}, {},
                 {testing::a_member(1), testing::a_member(2, statemachine::Role::learner)});
    learner.gateway.fills = false;
    rounds.see(learner, M::post, "/v1/members/2/promote?force");
    // Added, removed, and asked for once more.
    Desk::Headers key{{"idempotency-key", "k"}};
    rounds.see(desk, M::post, "/v1/members", n3, key);
    rounds.see(desk, M::remove, "/v1/members/3");
    rounds.see(desk, M::post, "/v1/members", n3, key);
}

void see_levels(Rounds& rounds) {
    using M = Method;
    Desk alone({}, {}, {testing::a_member(1)});
    rounds.see_failures(alone, M::post, "/v1/upgrade");
    rounds.see(alone, M::post, "/v1/upgrade?dry_run");
    Desk mixed;
    mixed.gateway.views[2] = {.newest_level = 1, .last_report = std::chrono::milliseconds(-1)};
    rounds.see(mixed, M::post, "/v1/upgrade");

    const std::string moved = R"({"peer_address":"db2:7500"})";
    Desk desk({.request_timeout = {}}, {.idempotency_keys = 1});
    rounds.see(desk, M::put, "/v1/members/2", R"({"peer_address":"127.0.0.1:7500"})");
    desk.gateway.raise_level();
    rounds.see_failures(desk, M::put, "/v1/members/2", moved);
    rounds.see(desk, M::put, "/v1/members/9", moved);
    rounds.see(desk, M::put, "/v1/members/2", moved, {{"content-encoding", "gzip"}});
    rounds.see(desk, M::put, "/v1/members/2", moved, {{"idempotency-key", "k"}});
    rounds.see(desk, M::put, "/v1/members/1", moved, {{"idempotency-key", "k"}});
    rounds.see(desk, M::put, "/v1/members/2", moved, {{"idempotency-key", "another"}});
    desk.gateway.fills = false;
    desk.post("/v1/members/2/demote?force");
    rounds.see(desk, M::put, "/v1/members/2", moved);
}

// Without a proof, without a right, and beyond the rate.
void see_callers(Rounds& rounds) {
    using statemachine::Policy;
    for (const auto& route : routes()) {
        Desk desk;
        desk.gateway.refuses_what_the_level_lacks = true;
        desk.change_access(statemachine::EnableAccess{.is_closed = true});
        const auto nobody = desk.enrol("nobody", {});
        const auto hasty = desk.enrol("hasty", Policy{.is_operator = true}, {.rate = 1});
        auto [target, body] = testing::sample_of(route);
        if (target == "/livez" || target == "/readyz") target += "?verbose";
        rounds.see(desk, route.method, target, body, {{"authorization", "Bearer wrong"}});
        rounds.see(desk, route.method, target, body, {nobody});
        while (desk.get("/v1/access", {hasty})->status() != 429) {
        }
        rounds.see(desk, route.method, target, body, {hasty});
        desk.gateway.is_closed = true;
        rounds.see(desk, route.method, target, body, {nobody});
    }
}

void see_access(Rounds& rounds) {
    using M = Method;
    const Desk::Headers gzip{{"content-encoding", "gzip"}}, key{{"idempotency-key", "k"}};
    for (const auto& route : routes()) {
        const bool is_for_operators = route.right.kind == statemachine::Permission::Kind::operators;
        if (!is_for_operators && !route.template_text().starts_with("/v1/access")) continue;
        const auto [target, body] = testing::sample_of(route);
        Desk desk({}, {.idempotency_bytes = 1, .idempotency_reserve_bytes = 0},
                  {testing::a_member(1)});
        desk.transport.is_socket_operator = true;
        desk.gateway.refuses_what_the_level_lacks = true;
        rounds.see(desk, route.method, target, body);
        desk.change_access(statemachine::EnableAccess{});
        rounds.see(desk, route.method, target, body);
        desk.change_access(statemachine::SetPolicy{{.name = "s1"}});
        desk.change_access(statemachine::SetIdentity{{.name = "s1"}});
        desk.put("/v1/access/issuers/s1", testing::issuer_body("s1"));
        desk.change_access(statemachine::AddToken{0xff, std::string(32, 'd'), "s1"});
        rounds.see(desk, route.method, target, body, gzip);
        rounds.see(desk, route.method, target, body, {{"if-match", "\"1\""}});
        rounds.see(desk, route.method, target, body, key);
        rounds.see(desk, route.method, target, body, key);
        rounds.see(desk, route.method, target, body, {{"idempotency-key", "another"}});
        const std::string path = target.substr(0, target.find('?'));
        rounds.see(desk, route.method, path + "?nonsense=1", body);
        for (const auto kind : {core::Failure::Kind::no_leader, core::Failure::Kind::timed_out}) {
            desk.gateway.failure = core::Failure{kind};
            rounds.see(desk, route.method, target, body);
        }
        Desk used({}, {}, {testing::a_member(1)});
        used.transport.is_socket_operator = true;
        used.change_access(statemachine::EnableAccess{});
        used.put("/v1/config/other", "1", key);
        used.put("/v1/config/a", "1");
        rounds.see(used, M::remove, "/v1/history?key=a");
        rounds.see(used, route.method, target, body, key);
        rounds.see(used, M::put, "/v1/access/identities/x", R"({"policies":["x"]})");
        rounds.see(used, M::get, "/v1/access/can?identity=x&realm=locks&verb=read");
    }
    Desk full({}, {.idempotency_keys = 1, .policies = 2, .identities = 1, .issuers = 0},
              {testing::a_member(1)});
    full.transport.is_socket_operator = true;
    // From level 8 on, a full table of keys no longer stops this request.
    full.gateway.run(statemachine::RaiseLevel{statemachine::files_level, 1});
    full.put("/v1/config/other", "1", {{"idempotency-key", "another"}});
    rounds.see(full, M::post, "/v1/access/enable", "", key);
    full.change_access(statemachine::EnableAccess{});
    rounds.see(full, M::put, "/v1/access/policies/p", "{}", {{"if-none-match", "*"}});
    rounds.see(full, M::put, "/v1/access/policies/p", "{}");
    rounds.see(full, M::get, "/v1/access/tokens?identity=i");
    rounds.see(full, M::put, "/v1/access/identities/i", "{}", {{"if-none-match", "*"}});
    full.gateway.raise_level();
    rounds.see(full, M::put, "/v1/access/issuers/i", testing::issuer_body("i-${sub}"));

    statemachine::Member remote = testing::a_member(2);
    remote.peer_address = "db2:7500";
    Desk unprotected({}, {}, {testing::a_member(1), remote});
    unprotected.transport.is_socket_operator = true;
    rounds.see(unprotected, M::post, "/v1/access/enable");

    Desk short_of_space({}, {}, {testing::a_member(1)});
    short_of_space.transport.is_socket_operator = true;
    short_of_space.gateway.raise_level();
    short_of_space.change_access(statemachine::EnableAccess{});
    short_of_space.gateway.spares_room = true;
    auto policy = nlohmann::json::object();
    auto issuer = nlohmann::json::parse(testing::issuer_body("anonymous"));
    issuer["rules"].clear();
    for (int i = 0; i < 64; ++i) {
        const std::string name = std::string(400, 'n') + std::to_string(i) + '/';
        policy["rules"].push_back({{"config", name}, {"allow", {"read"}}});
        issuer["rules"].push_back({{"claims", {{"sub", name}}}, {"identity", "app"}});
    }
    short_of_space.put("/v1/access/identities/app", "{}", {{"if-none-match", "*"}});
    rounds.see(short_of_space, M::put, "/v1/access/policies/p", policy.dump());
    rounds.see(short_of_space, M::put, "/v1/access/issuers/i", issuer.dump());
}

void see_tokens_and_limits(Rounds& rounds) {
    using M = Method;
    Desk desk({}, {}, {testing::a_member(1)});
    desk.change_access(statemachine::EnableAccess{});
    const auto admin =
        desk.enrol("admin", {.is_operator = true}, {.idempotency_keys = 1, .tokens = 1});
    desk.put("/v1/access/issuers/ci", testing::issuer_body("admin"), {admin});
    rounds.see(desk, M::post, "/v1/access/sign-in", testing::sign_in_body("job"));
    rounds.see(desk, M::post, "/v1/access/sign-in", R"({"jwt":"a.b.c"})");
    for (int attempt = 0; attempt < 2; ++attempt)
        rounds.see(desk, M::post, "/v1/access/rotate", "", {admin, {"idempotency-key", "k"}});
    rounds.see(desk, M::post, "/v1/access/rotate", "{}", {admin, {"idempotency-key", "k"}});
    rounds.see(desk, M::post, "/v1/access/tokens", R"({"identity":"admin"})", {admin});
    rounds.see(desk, M::get, "/v1/access/tokens");
    rounds.see(desk, M::remove, "/v1/access/tokens/00000000000000ff");
    for (const char* key : {"a", "b", "c"})
        rounds.see(desk, M::remove, "/v1/history?key=a", "", {admin, {"idempotency-key", key}});
    desk.gateway.raise_level();
    rounds.see(desk, M::remove, "/v1/lock-pause", "", {admin, {"idempotency-key", "d"}});
    desk.gateway.failure = core::Failure{core::Failure::Kind::timed_out};
    rounds.see(desk, M::post, "/v1/access/rotate", "", {admin});
}

TEST(OpenApi, HasEachStatusThatComesUpAndNoOther) {
    Rounds rounds;

    see_sessions_and_locks(rounds);
    see_several_locks(rounds);
    see_keys_and_watches(rounds);
    see_batches(rounds);
    see_transactions(rounds);
    see_history(rounds);
    see_points(rounds);
    see_trees(rounds);
    see_runs(rounds);
    see_schemas(rounds);
    see_quotas(rounds);
    see_levels(rounds);
    see_operations(rounds);
    see_members(rounds);
    see_callers(rounds);
    see_access(rounds);
    see_tokens_and_limits(rounds);

    for (std::size_t i = 0; i < routes().size(); ++i) {
        const auto& route = routes()[i];
        std::set<std::string> documented;
        for (const auto& [status, response] : Contract::operation(route).at("responses").items()) {
            if (status != "default") documented.insert(status);
        }
        EXPECT_EQ(documented, rounds.seen[i]) << to_string(route.method) << route.template_text();
        EXPECT_TRUE(Contract::operation(route).at("responses").contains("default"));
    }
}

// Each of these values is wrong, so who looks at the field refuses the request.
TEST(OpenApi, HasEachHeaderFieldThatIsLookedAtAndNoOther) {
    const std::pair<std::string, std::string> wrong[] = {{"Idempotency-Key", std::string(256, 'x')},
                                                         {"If-Match", "x"},
                                                         {"If-None-Match", "x"},
                                                         {"Gavel-Lock", "x"},
                                                         {"If-Locks-Held", "x"},
                                                         {"Gavel-Author", "\x01"},
                                                         {"Gavel-Reason", "\xff"},
                                                         {"Keep-Type", "x"},
                                                         {"Queue-For", "x"},
                                                         {"Gavel-Levels", "x"},
                                                         {"Last-Event-ID", "x"}};
    for (const auto& route : routes()) {
        std::set<std::string> documented, looked_at;
        for (const auto& given : Contract::operation(route).value("parameters", json::array())) {
            const auto& parameter = Contract::resolve(given);
            // No note refuses a change of members: signatures_test.cc shows that they are read.
            if (given.value("$ref", "").starts_with("#/components/parameters/Member")) continue;
            // No preference refuses anything (RFC 7240): upgrade_test.cc shows that it is read.
            if (parameter["name"] == "Prefer") continue;
            if (parameter["in"] == "header") documented.insert(parameter["name"]);
            // Generators would give both one name, so this parameter describes the field.
            if (parameter["name"] == "last_event_id") documented.insert("Last-Event-ID");
        }
        Desk desk;
        const std::string path = route.template_text();
        if (path.starts_with("/v1/access") || path == "/v1/history" || path == "/v1/lock-pause" ||
            path == "/v1/apply" || path.starts_with("/v1/tags") || path.starts_with("/v1/runs"))
            desk.gateway.raise_level();
        desk.transport.is_socket_operator = true;
        const auto [target, body] = testing::sample_of(route);
        for (const auto& [name, value] : wrong) {
            std::string lower = name;
            for (char& c : lower) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
            const auto call = desk.ask(route.method, target, body, {{lower, value}});
            if (call->status() == 400 && call->code() == "bad-header") looked_at.insert(name);
        }
        EXPECT_EQ(documented, looked_at) << to_string(route.method) << path;
    }
}

TEST(OpenApi, IsServedAsYamlAndAsJson) {
    Desk desk;
    EXPECT_EQ(desk.get("/openapi.json")->json()["openapi"], "3.1.0");
    const auto yaml = desk.get("/openapi.yaml");
    EXPECT_EQ(yaml->field("Content-Type"), "application/yaml");
    EXPECT_TRUE(yaml->answer->body.starts_with("openapi: 3.1.0\n"));
}

}  // namespace
}  // namespace gavel::api
