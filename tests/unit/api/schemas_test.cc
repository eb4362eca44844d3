#include <gmock/gmock.h>

#include <chrono>

#include "statemachine/rows/row_measure.h"
#include "tests/unit/api/desk.h"

namespace gavel::api {
namespace {

using nlohmann::json;
using testing::as_json;
using testing::Desk;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

const std::string ports = R"({"type":"object","properties":{"port":{"type":"integer"}}})";

class SchemasOverHttp : public ::testing::Test {
protected:
    auto put_json(const std::string& key, const std::string& value, Desk::Headers more = {}) {
        more.insert(more.end(), as_json.begin(), as_json.end());
        return desk.put("/v1/config/" + key, value, std::move(more));
    }
    Desk desk;
};

TEST_F(SchemasOverHttp, AreSetShownListedAndRemoved) {
    const auto set = desk.put("/v1/schemas/app/", ports);
    EXPECT_EQ(set->status(), 200U);
    EXPECT_EQ(set->json(), json::parse(R"({"prefix":"app/","revision":1,"not_enforced":[]})"));

    const auto shown = desk.get("/v1/schemas/app/");
    EXPECT_EQ(shown->status(), 200U);
    EXPECT_EQ(shown->field("Content-Type"), "application/schema+json");
    EXPECT_EQ(shown->answer->body, ports);
    const json list = desk.get("/v1/schemas")->json()["schemas"];
    ASSERT_EQ(list.size(), 1U);
    EXPECT_EQ(list[0]["prefix"], "app/");
    EXPECT_EQ(list[0]["revision"], 1);
    EXPECT_EQ(list[0]["bytes"], ports.size());

    EXPECT_EQ(desk.remove("/v1/schemas/app/")->status(), 200U);
    EXPECT_EQ(desk.remove("/v1/schemas/app/")->code(), "schema-not-found");
    EXPECT_EQ(desk.get("/v1/schemas/app/")->code(), "schema-not-found");
    EXPECT_EQ(put_json("app/a", R"({"port":"x"})")->status(), 201U);
}

TEST_F(SchemasOverHttp, RefuseWhatDoesNotFitAndSayWhereAndWhy) {
    desk.put("/v1/schemas/app/", ports);

    EXPECT_EQ(put_json("app/a", R"({"port":80})")->status(), 201U);
    const auto refused = put_json("app/b", R"({"port":"80"})");

    EXPECT_EQ(refused->status(), 422U);
    EXPECT_EQ(refused->code(), "schema-violation");
    const json body = refused->json();
    EXPECT_EQ(body["retryable"], false);
    EXPECT_EQ(body["key"], "app/b");
    EXPECT_EQ(body["schema"], json::parse(R"({"prefix":"app/","revision":1})"));
    EXPECT_EQ(body["violations"],
              json::parse(R"([{"pointer":"/port","reason":"must be of type integer"}])"));
    EXPECT_EQ(body["detail"],
              "the value of 'app/b' violates the schema for 'app/': the value at /port must be of "
              "type integer");
    EXPECT_EQ(desk.get("/v1/config/app/b")->status(), 404U);
    EXPECT_EQ(put_json("other", R"({"port":"80"})")->status(), 201U) << "another prefix";
    EXPECT_EQ(desk.put("/v1/config/app/c", "port=80")->json()["violations"][0]["reason"],
              "has the content type 'application/octet-stream', which is not JSON, YAML or TOML");
}

TEST_F(SchemasOverHttp, OfTheLongestPrefixGoverns) {
    desk.put("/v1/schemas/a", R"({"type":"integer"})");
    desk.put("/v1/schemas/a/b", R"({"type":"string"})");

    EXPECT_EQ(put_json("a/b/c", "\"x\"")->status(), 201U);
    EXPECT_EQ(put_json("a/b/c", "1")->status(), 422U);
    EXPECT_EQ(put_json("a/c", "1")->status(), 201U);
}

TEST_F(SchemasOverHttp, AreRefusedWhenNoValueCouldBeHeldToThem) {
    const auto refused = desk.put("/v1/schemas/app/", R"({"proprties":{}})");

    EXPECT_EQ(refused->status(), 422U);
    EXPECT_EQ(refused->code(), "bad-schema");
    EXPECT_THAT(refused->json()["detail"].get<std::string>(), HasSubstr("/proprties"));
    EXPECT_EQ(desk.put("/v1/schemas/app/", "")->code(), "bad-schema");
    EXPECT_EQ(desk.put("/v1/schemas/app/", '"' + std::string(1 << 20, 'x') + '"')->status(), 413U);
    EXPECT_EQ(desk.put("/v1/schemas/", "{}")->code(), "bad-name");
    EXPECT_THAT(desk.gateway.submissions, IsEmpty());
}

TEST_F(SchemasOverHttp, KeepTheMeaningThatTheyHadWhenTheyWereSet) {
    const std::string dates = R"({"format":"date"})";
    EXPECT_THAT(desk.put("/v1/schemas/app/", dates)->json()["not_enforced"], SizeIs(1));

    desk.gateway.raise_level();

    EXPECT_EQ(put_json("app/a", R"("soon")")->status(), 201U);
    EXPECT_EQ(desk.put("/v1/schemas/app/", dates)->code(), "schema-conflict");
    EXPECT_EQ(desk.put("/v1/schemas/app/?force=true", dates)->json()["not_enforced"],
              json::array());
    EXPECT_EQ(put_json("app/a", R"("later")")->code(), "schema-violation");
}

TEST_F(SchemasOverHttp, NeedLevelNineForWhatOlderMembersCannotCompile) {
    const std::vector<std::string> schemas{
        R"({"unevaluatedProperties":false})",
        R"({"title":")" + std::string(statemachine::schema_bytes_max, 't') + R"("})"};
    for (const auto& schema : schemas) {
        EXPECT_EQ(desk.put("/v1/schemas/app/", schema)->code(), "needs-level");
        EXPECT_EQ(desk.put("/v1/schemas/app/?check=true", schema)->code(), "needs-level");
    }

    desk.gateway.raise_level();

    for (const auto& schema : schemas)
        EXPECT_EQ(desk.put("/v1/schemas/app/", schema)->status(), 200U);
}

TEST_F(SchemasOverHttp, AreRefusedWhenValuesThatAreThereDoNotFit) {
    for (int i = 0; i < 40; ++i) put_json("app/" + std::to_string(100 + i), "{}");
    put_json("app/bad", R"({"port":"x"})");
    desk.put("/v1/config/app/text", "x");
    put_json("aq", R"({"port":"x"})");

    const auto refused = desk.put("/v1/schemas/app/", ports);

    EXPECT_EQ(refused->status(), 409U);
    EXPECT_EQ(refused->code(), "schema-conflict");
    EXPECT_EQ(refused->json()["keys_checked"], 42);
    EXPECT_EQ(refused->json()["complete"], true);
    const json conflicts = refused->json()["conflicts"];
    ASSERT_EQ(conflicts.size(), 2U);
    EXPECT_EQ(conflicts[0], json::parse(R"({"key":"app/bad","violations":
                                            [{"pointer":"/port","reason":"must be of type integer"}]})"));
    EXPECT_EQ(conflicts[1]["key"], "app/text");
    EXPECT_EQ(desk.get("/v1/schemas")->json()["schemas"].size(), 0U);

    EXPECT_EQ(desk.put("/v1/schemas/app/?force=true", ports)->status(), 200U);
    EXPECT_EQ(put_json("app/bad", R"({"port":"x"})")->status(), 422U);
    EXPECT_EQ(desk.remove("/v1/config/app/bad")->status(), 200U) << "what is there may go";
}

TEST_F(SchemasOverHttp, AreSetOnceWhateverIsThereWhenTheRequestIsRepeated) {
    const Desk::Headers key = {{"idempotency-key", "k"}};
    const auto first = desk.put("/v1/schemas/app/", ports, key);
    EXPECT_EQ(first->status(), 200U);
    desk.remove("/v1/schemas/app/");
    put_json("app/bad", R"({"port":"x"})");

    const auto again = desk.put("/v1/schemas/app/", ports, key);

    EXPECT_EQ(again->status(), 200U);
    EXPECT_EQ(again->json(), first->json());
    EXPECT_EQ(desk.get("/v1/schemas")->json()["schemas"].size(), 0U) << "nothing is done again";
    EXPECT_EQ(desk.put("/v1/schemas/app/", ports, {{"idempotency-key", "l"}})->code(),
              "schema-conflict");
    EXPECT_EQ(desk.put("/v1/schemas/app/", "true", key)->code(), "idempotency-key-reused");
}

TEST_F(SchemasOverHttp, OnlyCheckWhenAskedTo) {
    put_json("app/a", R"({"port":"x"})");

    const auto check = desk.put("/v1/schemas/app/?check=true", ports);

    EXPECT_EQ(check->status(), 200U);
    EXPECT_EQ(check->json()["prefix"], "app/");
    EXPECT_EQ(check->json()["conflicts"][0]["key"], "app/a");
    EXPECT_EQ(desk.put("/v1/schemas/app/?check", "true")->json()["conflicts"], json::array());
    EXPECT_EQ(desk.get("/v1/schemas")->json()["schemas"].size(), 0U);
    EXPECT_EQ(desk.put("/v1/schemas/app/?check", "{")->code(), "bad-schema");
}

TEST_F(SchemasOverHttp, AreCheckedAsOfTheFirstKeysThatWereLookedAt) {
    for (int i = 10; i < 60; ++i) put_json("app/" + std::to_string(i), "1");
    const auto seen = desk.gateway.applied();
    const auto check =
        desk.send(Method::put, "/v1/schemas/app/?check=true", R"({"type":"integer"})");
    desk.gateway.put("app/10", "x");
    desk.take_mail();

    EXPECT_THAT(check->json()["conflicts"], IsEmpty());
    EXPECT_EQ(check->json()["keys_checked"], 50);
    EXPECT_EQ(check->answer->applied, seen) << "a watch from there shows what it missed";
}

TEST_F(SchemasOverHttp, ListAHundredConflictsAtMost) {
    for (int i = 0; i < 150; ++i) put_json("app/" + std::to_string(100 + i), "1");

    const json body = desk.put("/v1/schemas/app/", ports)->json();

    EXPECT_GE(body["conflicts"].size(), 100U);
    EXPECT_LT(body["conflicts"].size(), 132U);
    EXPECT_EQ(body["complete"], false);
}

TEST_F(SchemasOverHttp, KnowThatTheLastKeyTheyMayLookAtIsTheLastOne) {
    for (int i = 0; i < 128; ++i) {
        put_json("app/" + std::to_string(100 + i), i < 28 ? "1" : "\"x\"");
    }

    const json body = desk.put("/v1/schemas/app/?check=true", R"({"type":"integer"})")->json();

    EXPECT_EQ(body["keys_checked"], 128);
    EXPECT_EQ(body["conflicts"].size(), 100U);
    EXPECT_EQ(body["complete"], true);
}

TEST_F(SchemasOverHttp, LeaveToALongerPrefixWhatThatGoverns) {
    desk.put("/v1/schemas/app/web", R"({"type":"string"})");
    put_json("app/web/a", "\"x\"");

    const auto set = desk.put("/v1/schemas/app/", ports);

    EXPECT_EQ(set->status(), 200U) << set->answer->body;
}

// The member has not heard yet: the state machine refuses, and the value is judged anew.
TEST_F(SchemasOverHttp, ThatTheMemberDoesNotKnowYetCount) {
    desk.put("/v1/schemas/app/", ports);
    desk.gateway.lags = true;
    EXPECT_EQ(put_json("app/a", R"({"port":80})")->status(), 201U);
    EXPECT_THAT(desk.gateway.submissions, SizeIs(3)) << "once in vain";
    EXPECT_EQ(desk.gateway.submissions.back().idempotency, std::nullopt);

    desk.gateway.lags = true;
    EXPECT_EQ(put_json("app/a", R"({"port":"x"})")->status(), 422U);
}

TEST_F(SchemasOverHttp, ThatAreNoMoreDoNotRefuse) {
    desk.put("/v1/schemas/app/", "false");
    desk.gateway.behind = desk.gateway.schemas();
    desk.remove("/v1/schemas/app/");
    desk.gateway.lags = true;

    EXPECT_EQ(put_json("app/a", "1")->status(), 201U) << "judged anew by what there is now";
}

TEST_F(SchemasOverHttp, DoNotComeBetweenARequestAndItsRepetition) {
    const Desk::Headers once = {{"idempotency-key", "k1"}};
    ASSERT_EQ(put_json("app/a", "1", once)->status(), 201U);
    desk.put("/v1/schemas/app/?force=true", R"({"type":"string"})");

    const auto again = put_json("app/a", "1", once);

    EXPECT_EQ(again->status(), 201U) << again->answer->body;
    EXPECT_EQ(again->json()["revision"], 1);
    EXPECT_EQ(put_json("app/b", "1", {{"idempotency-key", "k2"}})->code(), "schema-violation");
    EXPECT_EQ(put_json("app/b", "\"x\"", {{"idempotency-key", "k2"}})->status(), 201U)
        << "a violation is no outcome that is kept";
}

TEST_F(SchemasOverHttp, DoNotHideFromARepetitionThatItsSessionHasEnded) {
    const std::string session = desk.post("/v1/sessions")->json()["id"];
    const std::string lasting = R"({"put":{"key":"app/a","value":1}})";
    const std::string ephemeral =
        R"({"put":{"key":"app/b","value":1,"session":")" + session + "\"}}";
    const auto transact = [&](const std::string& puts, const std::string& key) {
        return desk.post("/v1/transactions", R"({"then":[)" + puts + "]}",
                         {{"idempotency-key", key}});
    };
    ASSERT_EQ(transact(ephemeral, "first")->status(), 200U);
    ASSERT_EQ(transact(lasting + ',' + ephemeral, "second")->status(), 200U);
    desk.remove("/v1/sessions/" + session);
    desk.put("/v1/schemas/app/?force=true", R"({"type":"string"})");

    EXPECT_EQ(transact(ephemeral, "first")->code(), "session-not-found");
    EXPECT_EQ(transact(lasting + ',' + ephemeral, "second")->code(), "session-not-found");
}

TEST_F(SchemasOverHttp, HoldEveryPutOfATransaction) {
    desk.put("/v1/schemas/app/", ports);
    const auto transact = [&](const std::string& port, Desk::Headers headers = {}) {
        return desk.post("/v1/transactions",
                         R"({"if":[{"key":"x","exists":true}],"then":[{"put":{"key":"app/a",
                            "value":{"port":)" +
                             port + R"(}}}],"else":[{"put":{"key":"b","value":1}}]})",
                         std::move(headers));
    };

    const auto refused = transact("\"x\"");
    EXPECT_EQ(refused->code(), "schema-violation");
    EXPECT_EQ(refused->json()["key"], "app/a");
    EXPECT_EQ(transact("\"x\"", {{"idempotency-key", "k"}})->code(), "schema-violation");
    EXPECT_EQ(desk.get("/v1/config/b")->status(), 404U) << "neither branch is done";
    EXPECT_EQ(transact("80", {{"idempotency-key", "l"}})->status(), 200U);

    desk.put("/v1/schemas/app/", R"({"type":"string"})");
    EXPECT_EQ(transact("80", {{"idempotency-key", "l"}})->status(), 200U) << "done before";
}

// With an Idempotency-Key it is proposed all the same, for it may have been done before.
TEST_F(SchemasOverHttp, HoldATransactionOfAsManyPartsAsThereMayBe) {
    desk.put("/v1/schemas/app/", ports);
    const auto many = [](int count, std::string part, const std::string& last = "") {
        std::string list = last;
        for (int i = 0; i < count; ++i) list += (list.empty() ? "" : ",") + part;
        return '[' + list + ']';
    };
    const std::string condition = R"({"key":"x","exists":false})", get = R"({"get":{"key":"x"}})";
    const std::string put = R"({"put":{"key":"app/a","value":{"port":"x"}}})";
    const std::string transactions[] = {
        R"({"if":)" + many(127, condition) + R"(,"then":[)" + put + "]}",
        R"({"if":)" + many(127, condition) + R"(,"else":[)" + put + "]}",
        R"({"if":)" + many(1, condition) + R"(,"then":)" + many(126, get) + R"(,"else":[)" + put +
            "]}",
        R"({"then":)" + many(127, get) + R"(,"else":[)" + put + "]}",
        R"({"then":)" + many(127, get, put) + "}"};

    for (const auto& transaction : transactions) {
        const auto refused = desk.post("/v1/transactions", transaction, {{"idempotency-key", "k"}});
        EXPECT_EQ(refused->status(), 422U) << transaction;
        EXPECT_EQ(refused->code(), "schema-violation") << transaction;
    }
}

TEST_F(SchemasOverHttp, LeaveARepeatedTransactionWhatItGot) {
    desk.put("/v1/config/b", "x", {{"content-type", "text/plain"}});
    const std::string does = R"({"then":[{"get":{"key":"b"}},{"put":{"key":"app/a","value":1}},
                                         {"delete":{"key":"c"}},{"get":{"key":"app/a"}}]})";
    const std::string does_not = R"({"if":[{"key":"x","exists":true}],
        "then":[{"put":{"key":"app/a","value":2}}],"else":[{"get":{"key":"b"}}]})";
    const auto transact = [&](const std::string& body, const std::string& key) {
        return desk.post("/v1/transactions", body, {{"idempotency-key", key}})->json();
    };
    const json first = transact(does, "k"), other = transact(does_not, "l");
    ASSERT_EQ(first["results"][3]["get"]["value"], 1);
    ASSERT_EQ(other["results"][0]["get"]["value"], "x");

    desk.put("/v1/schemas/app/?force=true", R"({"type":"string"})");

    EXPECT_EQ(transact(does, "k"), first);
    EXPECT_EQ(transact(does_not, "l"), other);
}

// That it cannot be done for other reasons either is no answer while a value does not fit.
TEST_F(SchemasOverHttp, RefuseATransactionThatWouldBeTooMuchAsWell) {
    desk.put("/v1/schemas/app/", ports);
    const std::string large(1 << 20, 'x');
    std::string gets;
    for (int i = 0; i < 5; ++i) {
        desk.put("/v1/config/" + std::to_string(i), large);
        gets += R"({"get":{"key":")" + std::to_string(i) + R"("}},)";
    }

    const auto refused = desk.post(
        "/v1/transactions", R"({"then":[)" + gets + R"({"put":{"key":"app/a","value":{"port":"x"},
            "session":"s99"}}]})",
        {{"idempotency-key", "k"}});

    EXPECT_EQ(refused->code(), "schema-violation");
}

TEST_F(SchemasOverHttp, HoldWhatARollbackBringsBack) {
    const auto old = put_json("app/a", R"({"port":"x"})")->json()["revision"].get<int>();
    const auto good = put_json("app/a", R"({"port":1})")->json()["revision"].get<int>();
    put_json("app/a", R"({"port":2})");
    desk.put("/v1/schemas/app/", ports);
    const auto back_to = [&](int revision) {
        return desk.post("/v1/rollback",
                         R"({"key":"app/a","to_revision":)" + std::to_string(revision) + "}");
    };

    const auto refused = back_to(old);
    EXPECT_EQ(refused->status(), 422U);
    EXPECT_EQ(refused->code(), "schema-violation");
    EXPECT_EQ(refused->json()["violations"][0]["pointer"], "/port");
    EXPECT_EQ(back_to(good)->status(), 200U);
    EXPECT_EQ(desk.get("/v1/config/app/a")->answer->content(), R"({"port":1})");
    EXPECT_EQ(desk.gateway.schemas()->size(), 1U);
}

// However it comes: it is JSON, and so it may be there before there is a schema.
TEST_F(SchemasOverHttp, RefuseANumberOutOfRange) {
    const std::string huge = R"({"port":1e400})";
    const auto old = put_json("app/a", huge)->json()["revision"].get<int>();
    const auto check = desk.put("/v1/schemas/app/?check=true", ports);
    EXPECT_EQ(check->json()["conflicts"][0]["violations"][0]["reason"],
              "contains a number that is out of range");
    put_json("app/a", R"({"port":1})");
    desk.put("/v1/schemas/app/", ports);

    EXPECT_EQ(put_json("app/a", huge)->code(), "schema-violation");
    EXPECT_EQ(
        desk.post("/v1/transactions", R"({"then":[{"put":{"key":"app/a","value":)" + huge + "}}]}")
            ->code(),
        "schema-violation");
    EXPECT_EQ(
        desk.post("/v1/rollback", R"({"key":"app/a","to_revision":)" + std::to_string(old) + "}")
            ->code(),
        "schema-violation");
    EXPECT_EQ(desk.put("/v1/schemas/app/", R"({"maximum":1e400})")->code(), "bad-schema");
}

// Each takes some of what one judgement may, and fits.
const std::string dear = R"({"pattern":"^(a{1,30}){1,30}$"})";
const std::string dear_value = '"' + std::string(100, 'a') + '"';

// Many values that may each take their time must not take it one after the other.
TEST_F(SchemasOverHttp, JudgeATransactionAsOne) {
    desk.options.request_timeout = std::chrono::minutes(2);  // Only the budget may decide.
    desk.put("/v1/schemas/app/", dear);
    const auto transact = [&](int count) {
        std::string puts;
        for (int i = 0; i < count; ++i) {
            puts += R"({"put":{"key":"app/)" + std::to_string(i) +
                    R"(","content_type":"application/json","value":)" + dear_value + "}},";
        }
        puts.back() = ']';
        return desk.post("/v1/transactions", R"({"then":[)" + puts + "}");
    };

    EXPECT_EQ(transact(2)->status(), 200U);
    const auto refused = transact(128);

    EXPECT_EQ(refused->code(), "schema-violation");
    EXPECT_EQ(refused->json()["violations"][0]["reason"], std::string(too_much_effort));
}

TEST_F(SchemasOverHttp, LetOthersHaveTheirTurnWhileTheyAreChecked) {
    for (int i = 0; i < 20; ++i) put_json("app/" + std::to_string(10 + i), dear_value);
    const auto check = desk.send(Method::put, "/v1/schemas/app/?check=true", dear);
    const auto other = desk.send(Method::get, "/v1/schemas");

    while (!other->answer && desk.take_one()) {
    }

    EXPECT_FALSE(check->answer) << "it takes more than one turn";
    desk.take_mail();
    EXPECT_EQ(check->json()["keys_checked"], 20);
    EXPECT_EQ(check->json()["complete"], true);
    EXPECT_EQ(check->json()["conflicts"], json::array());
}

TEST(SchemasOverHttpInTime, AreCheckedNoLongerThanARequestMayTake) {
    Desk desk({.request_timeout = std::chrono::milliseconds(0)});
    for (int i = 0; i < 5; ++i) desk.gateway.put("app/" + std::to_string(i), "1", "text/plain");

    const auto check = desk.put("/v1/schemas/app/?check=true", "{}");

    EXPECT_EQ(check->json()["keys_checked"], 1);
    EXPECT_EQ(check->json()["complete"], false);
}

class SchemasAndRollback : public SchemasOverHttp {
protected:
    // Before: dear values; now: cheap ones.
    void SetUp() override {
        for (int i = 0; i < 20; ++i) put_json("app/" + std::to_string(10 + i), dear_value);
        then = desk.gateway.applied();
        for (int i = 0; i < 20; ++i) put_json("app/" + std::to_string(10 + i), "\"a\"");
    }
    std::string body() const {
        return R"({"prefix":"app/","to_revision":)" + std::to_string(then) + "}";
    }
    std::uint64_t then{};
};

TEST_F(SchemasAndRollback, LetOthersHaveTheirTurn) {
    ASSERT_EQ(desk.put("/v1/schemas/app/", dear)->status(), 200U);
    const auto back = desk.send(Method::post, "/v1/rollback", body());
    const auto other = desk.send(Method::get, "/v1/schemas");

    while (!other->answer && desk.take_one()) {
    }

    EXPECT_FALSE(back->answer) << "it takes more than one turn";
    desk.take_mail();
    EXPECT_EQ(back->json()["restored"], 20);
}

TEST_F(SchemasAndRollback, TakeNoLongerThanARequestMay) {
    ASSERT_EQ(desk.put("/v1/schemas/app/", dear)->status(), 200U);
    desk.options.request_timeout = std::chrono::milliseconds(0);

    EXPECT_EQ(desk.post("/v1/rollback", body())->code(), "timed-out");
    EXPECT_EQ(desk.get("/v1/config/app/10")->answer->content(), "\"a\"");
}

TEST_F(SchemasAndRollback, AreForeseen) {
    EXPECT_EQ(desk.post("/v1/rollback?dry_run", body())->json()["restored"], 20);
    ASSERT_EQ(desk.put("/v1/schemas/app/", R"({"maxLength":50})")->status(), 200U);

    const auto plan = desk.post("/v1/rollback?dry_run", body());

    EXPECT_EQ(plan->code(), "schema-violation");
    EXPECT_EQ(plan->json()["key"], "app/10");
    desk.put("/v1/schemas/app/", dear);
    EXPECT_EQ(desk.post("/v1/rollback?dry_run", body())->json()["restored"], 20);
}

TEST_F(SchemasOverHttp, AreAsManyAsThereMayBe) {
    Desk small({}, {.schemas = 1});
    small.put("/v1/schemas/a", "{}");

    const auto refused = small.put("/v1/schemas/b", "{}");

    EXPECT_EQ(refused->status(), 429U);
    EXPECT_EQ(refused->json()["limit"], "schemas");
}

TEST(ColdSchemas, RefuseNoTransactionAndLetOthersInWhileTheyAreCompiled) {
    Desk desk;
    const std::string text = json{{"description", std::string(65'000, 'x')}}.dump();
    json puts = json::array();
    for (int i = 0; i < 40; ++i) {
        const std::string prefix = "c" + std::to_string(i) + "/";
        ASSERT_EQ(desk.put("/v1/schemas/" + prefix, text)->status(), 200U);
        puts.push_back({{"put", {{"key", prefix + "k"}, {"value", 1}}}});
    }

    const auto call = desk.send(Method::post, "/v1/transactions", json{{"then", puts}}.dump());
    int turns = 0;
    while (desk.take_one()) ++turns;

    EXPECT_EQ(call->status(), 200U);
    EXPECT_GE(turns, 40);
}

class SchemaBookOf : public ::testing::Test {
protected:
    static constexpr int count = 80;
    static constexpr std::size_t bytes_max = SchemaBook::extra_bytes + (1 << 20);

    // Their revisions count up from `first`.
    static core::Gateway::Schemas schemas_at(const std::vector<std::string>& prefixes,
                                             const std::string& text,
                                             statemachine::Revision first = 1) {
        std::vector<statemachine::Ptr<statemachine::Schema>> all;
        for (const auto& prefix : prefixes) {
            all.push_back(std::make_shared<const statemachine::Schema>(
                statemachine::Schema{.prefix = prefix, .text = text, .revision = first++}));
        }
        std::ranges::sort(all, {}, [](const auto& schema) { return schema->prefix; });
        return std::make_shared<const std::vector<statemachine::Ptr<statemachine::Schema>>>(all);
    }
    // One for each of the keys k1/a, k2/a, …
    static core::Gateway::Schemas schemas_of(const std::string& text) {
        std::vector<std::string> prefixes;
        for (int i = 1; i <= count; ++i) prefixes.push_back("k" + std::to_string(i) + "/");
        return schemas_at(prefixes, text);
    }
    // A megabyte once it is read.
    static std::string of_long_patterns() {
        std::string text = R"({"type":"integer","allOf":[)";
        for (int i = 0; i < 15; ++i)
            text += R"({"pattern":".{)" + std::to_string(4'095 - i) + R"(}"},)";
        return text + "true]}";
    }
    SchemaBook::Verdict judge(const core::Gateway::Schemas& schemas, const std::string& key,
                              const std::string& value) {
        Effort effort;
        return book->judge(schemas, key, "application/json", value, effort);
    }
    std::optional<SchemaBook> book{std::in_place};
};

TEST_F(SchemaBookOf, ManyForgetsWhatItReadWhenItIsTooMuch) {
    for (const auto& text :
         {R"({"type":"integer","description":")" + std::string(60'000, 'x') + "\"}",
          // Small, and large once it is read.
          of_long_patterns()}) {
        book.emplace();
        const auto schemas = schemas_of(text);
        for (int round = 0; round < 2; ++round) {
            for (int i = 1; i <= count; ++i) {
                const std::string key = "k" + std::to_string(i) + "/a";
                const auto good = judge(schemas, key, "1");
                EXPECT_THAT(good.reasons, IsEmpty());
                EXPECT_EQ(good.revision(), static_cast<statemachine::Revision>(i));
                EXPECT_THAT(judge(schemas, key, "true").reasons, SizeIs(1));
                EXPECT_LE(book->kept_bytes(), bytes_max);
            }
        }
    }
    EXPECT_GT(book->kept_bytes(), bytes_max / 2);
    Effort effort;
    const auto schemas = schemas_of("{}");
    EXPECT_EQ(book->judge(schemas, "other", "text/plain", "x", effort).schema, nullptr);
    EXPECT_EQ(book->judge(nullptr, "k1/a", "text/plain", "x", effort).schema, nullptr);
}

TEST_F(SchemaBookOf, ManyKeepsWhatIsUsedWhenItForgetsOthers) {
    const auto schemas = schemas_of(of_long_patterns());
    const auto is_kept = [&](const std::string& key) {
        return judge(schemas, key, "1").reading == 0;
    };
    judge(schemas, "k1/a", "1");

    for (int i = 2; i <= count; ++i) {
        judge(schemas, "k" + std::to_string(i) + "/a", "1");
        ASSERT_TRUE(is_kept("k1/a")) << i;
    }

    EXPECT_FALSE(is_kept("k2/a"));
}

TEST_F(SchemaBookOf, ManyKeepsEqualFieldsOfASchemaOnceAndNamesTheOneThatIsViolated) {
    std::string text = R"({"properties":{"last":{"maxLength":2})";
    for (int i = 0; i < 900; ++i) text += ",\"f" + std::to_string(i) + R"(":{"maxLength":1})";
    const auto schemas = schemas_of(text + "}}");

    const auto verdict = judge(schemas, "k1/a", R"({"last":"ab","f1":"a","f7":"ab"})");

    ASSERT_THAT(verdict.reasons, SizeIs(1));
    EXPECT_EQ(verdict.reasons[0].pointer, "/f7");
    EXPECT_LT(book->kept_bytes(), 100'000U);
    EXPECT_GT(book->last_effort(*verdict.schema), 0U);
}

TEST_F(SchemaBookOf, ManyHasRoomForAllThatTheStateHoldsOfOrdinaryFields) {
    for (const auto* field :
         {R"({"type":"string","maxLength":#})", R"({"type":"integer","minimum":0,"maximum":#})",
          R"({"type":"string","description":"which one","enum":["first-#","second"]})"}) {
        std::string text = R"({"properties":{"last":true)";
        for (int i = 0; text.size() < statemachine::schema_bytes_max - 200; ++i) {
            std::string own = field;
            own.replace(own.find('#'), 1, std::to_string(i));
            text += ",\"field_" + std::to_string(i) + "\":" + own;
        }
        book.emplace();

        EXPECT_THAT(judge(schemas_of(text + "}}"), "k1/a", "{}").reasons, IsEmpty());

        EXPECT_LT(book->kept_bytes(), statemachine::compiled_bytes_per_schema_byte * text.size())
            << field;
    }
}

TEST_F(SchemaBookOf, ManyForgetsThoseThatWereReplaced) {
    judge(schemas_at({"k"}, "{}", 1), "k", "1");
    const std::size_t of_one = book->kept_bytes();

    judge(schemas_at({"k"}, "{}", 2), "k", "1");
    judge(schemas_at({"other"}, "{}", 3), "other", "1");

    EXPECT_EQ(book->kept_bytes(), of_one);
}

TEST_F(SchemaBookOf, ManyFindsTheLongestPrefixAmongThoseThatSortBetween) {
    const auto schemas = schemas_at({"", "a", "a/b", "a/b/c", "a/bb", "a/c", "ä", "äa"}, "{}");
    const std::map<std::string, std::string> prefix_by_key{{"0", ""},       {"a", "a"},
                                                           {"a/", "a"},     {"a/b/d", "a/b"},
                                                           {"a/bc", "a/b"}, {"a/b/c/d", "a/b/c"},
                                                           {"a/d", "a"},    {"b", ""},
                                                           {"äb", "ä"},     {"ö", ""}};

    for (const auto& [key, prefix] : prefix_by_key) {
        EXPECT_EQ(SchemaBook::governing(schemas, key)->prefix, prefix) << key;
    }
    EXPECT_EQ(SchemaBook::governing(schemas_at({"a", "b/"}, "{}"), "b0"), nullptr);
}

// The memory of one that is read is not that of its text.
TEST_F(SchemaBookOf, ManyCountsWhatItKeeps) {
    judge(schemas_of(R"({"pattern":".{4000}"})"), "k1/a", "1");

    EXPECT_GT(book->kept_bytes(), 4'000U * 16U);
}

}  // namespace
}  // namespace gavel::api
