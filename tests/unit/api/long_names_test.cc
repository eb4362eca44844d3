#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/unit/api/desk.h"

namespace gavel::api {
namespace {

struct NamedRequest {
    Method method{};
    std::string target{};
    std::string body{};
    std::string code{};  // A name that is too long gets this code.
};

std::vector<NamedRequest> writes_of_key(const std::string& key) {
    return {{Method::put, "/v1/config/" + key, "1", "bad-name"},
            {Method::put, "/v1/schemas/" + key + "/", "{}", "bad-name"},
            {Method::post, "/v1/transactions",
             R"({"then":[{"put":{"value":2,"key":")" + key + R"("}}]})", "malformed-body"},
            {Method::put, "/v1/quotas/" + key, R"({"keys":9})", "bad-name"},
            {Method::remove, "/v1/history?key=" + key, "", "bad-parameter"},
            {Method::post, "/v1/rollback", R"({"to_revision":0,"prefix":")" + key + R"("})",
             "malformed-body"},
            {Method::put, "/v1/config/" + key, "3", "bad-name"},  // The rollback deleted the key.
            {Method::remove, "/v1/config/" + key + "?recursive=true", "", "bad-name"}};
}

TEST(LongKeyName, IsWrittenOnEveryRoute) {
    testing::Desk desk;
    desk.gateway.raise_level();
    for (const auto& request : writes_of_key(std::string(2'047, 'k')))
        EXPECT_LT(desk.ask(request.method, request.target, request.body)->status(), 300U)
            << request.target.substr(0, 20);
    for (const auto& request : writes_of_key(std::string(2'049, 'k')))
        EXPECT_EQ(desk.ask(request.method, request.target, request.body)->code(), request.code);
}

TEST(LongKeyName, IsReadListedAndWatched) {
    testing::Desk desk;
    desk.gateway.raise_level();
    const std::string prefix = std::string(2'046, 'k') + '/';
    const auto stream = desk.get("/v1/watch?prefix=" + prefix + "&key=" + prefix + 'a');
    desk.put("/v1/config/" + prefix + 'a', "1");
    desk.put("/v1/config/" + prefix + 'b', "2");

    EXPECT_NE(stream->stream.find(prefix + 'b'), std::string::npos);
    EXPECT_EQ(desk.get("/v1/config/" + prefix + 'a')->answer.value().content(), "1");
    EXPECT_EQ(desk.get("/v1/history?key=" + prefix + 'a')->json()["changes"].size(), 1U);
    for (const std::string list :
         {"/v1/config?limit=1&prefix=", "/v1/config?delimiter=/&limit=1&prefix="}) {
        std::string target = list + prefix;
        const std::string cursor = desk.get(target)->json()["next_cursor"];
        EXPECT_EQ(desk.get(target.append("&cursor=").append(cursor))->json()["items"].at(0)["key"],
                  prefix + 'b');
    }
}

TEST(LongLockName, IsRefusedOnEveryRoute) {
    testing::Desk desk;
    desk.gateway.raise_level();
    const std::string lock(401, 'l');

    for (const std::string target :
         {"/v1/locks/", "/v1/locks?prefix=", "/v1/watch?locks=", "/v1/pulse?lock="})
        EXPECT_EQ(desk.get(target + lock)->status(), 400U) << target;
    EXPECT_EQ(desk.put("/v1/locks/" + lock + "?ttl=5s")->status(), 400U);
    EXPECT_EQ(
        desk.post("/v1/locks", R"({"ttl":"5s","locks":[{"name":")" + lock + R"("}]})")->status(),
        400U);
    EXPECT_EQ(desk.post("/v1/transactions",
                        R"({"then":[{"delete":{"key":"a"}}],"if":[{"token":1,"lock":")" + lock +
                            R"("}]})")
                  ->status(),
              400U);
    EXPECT_TRUE(desk.gateway.submissions.empty());
}

}  // namespace
}  // namespace gavel::api
