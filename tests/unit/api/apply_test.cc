#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "tests/unit/api/desk.h"

namespace gavel::api {
namespace {

// The values are so large that the apply needs parts.
std::string staged_tree(char fill) {
    nlohmann::json tree;
    tree["prefix"] = "a/";
    for (const char* key : {"1", "2", "3"})
        tree["keys"].push_back({{"key", key}, {"value", std::string(400'000, fill)}});
    return tree.dump();
}

std::string tree_of_one(const std::string& key, const std::string& value) {
    return nlohmann::json{{"prefix", "a/"}, {"keys", {{{"key", key}, {"value", value}}}}}.dump();
}

template <class Command>
auto count_submitted(const testing::Desk& desk) {
    return std::ranges::count_if(desk.gateway.submissions, [](const auto& submission) {
        return std::holds_alternative<Command>(submission.command);
    });
}

TEST(ApplyRoute, SendsALargeTreeInPartsAndAnUnchangedOneNotAtAll) {
    testing::Desk desk;
    desk.gateway.raise_level();
    const auto first = desk.post("/v1/apply", staged_tree('x'))->json();
    EXPECT_EQ(first["changes"].size(), 3U);
    EXPECT_EQ(count_submitted<statemachine::StagePuts>(desk), 2);

    desk.gateway.submissions.clear();
    const auto second = desk.post("/v1/apply", staged_tree('x'))->json();
    EXPECT_EQ(second["unchanged"], 3);
    EXPECT_EQ(second["previous_revision"], second["revision"]);
    EXPECT_TRUE(desk.gateway.submissions.empty());
}

TEST(ApplyRoute, GivesARetryTheFirstResultAndFreesItsParts) {
    testing::Desk desk;
    desk.gateway.raise_level();
    const auto send = [&desk] {
        return desk.ask(Method::post, "/v1/apply", staged_tree('x'), {{"idempotency-key", "k"}})
            ->json();
    };
    auto first = send();
    first.erase("changes");
    EXPECT_EQ(send(), first);

    desk.put("/v1/config/a/1", "later");
    EXPECT_EQ(send(), first);
    EXPECT_EQ(desk.get("/v1/config/a/1")->answer.value().content(), "later");
    EXPECT_EQ(count_submitted<statemachine::DiscardPuts>(desk), 1);
}

TEST(ApplyRoute, TakesTheTypeFromTheNameAndNamesTheKeyWithInvalidJson) {
    testing::Desk desk;
    desk.gateway.raise_level();
    const auto type_after = [&desk](const std::string& key, const std::string& value) {
        EXPECT_EQ(desk.post("/v1/apply", tree_of_one(key, value))->status(), 200U) << key;
        return desk.get("/v1/config/a/" + key)->field("Content-Type");
    };
    EXPECT_EQ(type_after("x.json", "{ }\r\n"), "application/json");
    EXPECT_EQ(type_after("x.yml", "a: 1"), "application/yaml");
    EXPECT_EQ(type_after("marked.json", "\xEF\xBB\xBF{}"), "text/plain; charset=utf-8");

    const auto refused = desk.post("/v1/apply", tree_of_one("x.json", "{,}"));
    EXPECT_EQ(refused->code(), "value-not-json");
    EXPECT_EQ(refused->json()["key"], "a/x.json");
}

TEST(ApplyRoute, RejectsNamesOutsideThePrefixAndAnEmptyPrune) {
    testing::Desk desk;
    desk.gateway.raise_level();
    for (const std::string& body :
         {tree_of_one("../b", ""), tree_of_one("", ""), tree_of_one("/b", ""),
          std::string(R"({"prefix":"a","keys":[]})"),
          std::string(R"({"prefix":"a/","keys":[],"prune":true})"),
          std::string(
              R"({"prefix":"a/","keys":[{"key":"x","value":""},{"key":"x","value":""}]})")}) {
        EXPECT_EQ(desk.post("/v1/apply", body)->status(), 400U) << body;
    }
    EXPECT_TRUE(desk.gateway.submissions.empty());
}

}  // namespace
}  // namespace gavel::api
