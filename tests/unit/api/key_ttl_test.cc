#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/api/desk.h"

namespace gavel::api {
namespace {

class KeyTtlResource : public ::testing::Test {
protected:
    KeyTtlResource() { desk.gateway.raise_level(); }

    std::shared_ptr<testing::FakeCall> transact(const std::string& operation) {
        return desk.post("/v1/transactions", R"({"then":[)" + operation + "]}", testing::as_json);
    }

    testing::Desk desk;
};

TEST_F(KeyTtlResource, ShowsTheTtlAndItsRestInEachReadOfCurrentKeys) {
    ASSERT_EQ(desk.put("/v1/config/a/k?ttl=1h", "v")->status(), 201U);
    desk.gateway.now += 60'000;

    for (nlohmann::json item : {
             desk.get("/v1/config/a/k?meta=true")->json(),
             desk.get("/v1/config?prefix=a/")->json()["items"][0],
             desk.get("/v1/config?prefix=a/&delimiter=/")->json()["items"][0],
             transact(R"({"get":{"key":"a/k"}})")->json()["results"][0]["get"],
         }) {
        EXPECT_EQ(item["ttl"], "3600s") << item;
        EXPECT_EQ(item["expires_in"], "3540s") << item;
    }
}

TEST_F(KeyTtlResource, ShowsOnlyTheTtlOfAPastValueAndNothingOfAPermanentOne) {
    const auto put = transact(R"({"put":{"key":"k","value":"v","ttl":"8784h"}})");
    const std::string revision = put->json()["revision"].dump();
    desk.put("/v1/config/k", "v");

    for (nlohmann::json item : {
             desk.get("/v1/config/k?meta=true&revision=" + revision)->json(),
             desk.get("/v1/config?prefix=&revision=" + revision)->json()["items"][0],
             desk.get("/v1/history?key=k")->json()["changes"][1],
         }) {
        EXPECT_EQ(item["ttl"], "31622400s") << item;
        EXPECT_FALSE(item.contains("expires_in")) << item;
    }
    EXPECT_FALSE(desk.get("/v1/config/k?meta=true")->json().contains("ttl"));
}

TEST_F(KeyTtlResource, RejectsATtlThatIsOutOfRangeOrComesWithASession) {
    const std::string session = "s" + std::to_string(desk.gateway.open_session());

    for (const std::string ttl : {"0", "999ms", "8784h1ms", "soon"}) {
        EXPECT_EQ(desk.put("/v1/config/k?ttl=" + ttl, "v")->status(), 400U) << ttl;
        EXPECT_EQ(transact(R"({"put":{"key":"k","value":"v","ttl":")" + ttl + R"("}})")->status(),
                  400U)
            << ttl;
    }
    EXPECT_EQ(desk.put("/v1/config/k?ttl=1s&session=" + session, "v")->status(), 400U);
    EXPECT_EQ(
        transact(R"({"put":{"key":"k","value":"v","ttl":"1s","session":")" + session + R"("}})")
            ->status(),
        400U);
}

TEST(KeyTtlBelowItsLevel, IsRejected) {
    testing::Desk desk;
    desk.gateway.refuses_what_the_level_lacks = true;

    EXPECT_EQ(desk.put("/v1/config/k?ttl=1s", "v")->code(), "needs-level");
}

}  // namespace
}  // namespace gavel::api
