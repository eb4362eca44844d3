#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/api/desk.h"

namespace gavel::api {
namespace {

TEST(FieldLimits, HoldMetadataTo4096Bytes) {
    testing::Desk desk;
    const auto body = [](std::size_t bytes) {
        return R"({"metadata":{"a":")" + std::string(bytes - 8, 'x') + "\"}}";
    };

    EXPECT_EQ(desk.post("/v1/sessions", body(4'096))->status(), 201U);
    EXPECT_EQ(desk.post("/v1/sessions", body(4'097))->status(), 400U);
    EXPECT_EQ(desk.put("/v1/locks/a?ttl=1m", body(4'096))->status(), 201U);
    EXPECT_EQ(desk.put("/v1/locks/b?ttl=1m", body(4'097))->status(), 400U);
}

TEST(FieldLimits, HoldTheLimitOfALockTo12288) {
    testing::Desk desk;
    desk.gateway.raise_level();

    EXPECT_EQ(desk.put("/v1/locks/c?ttl=1m", R"({"limit":0})")->status(), 400U);
    EXPECT_EQ(desk.put("/v1/locks/c?ttl=1m", R"({"limit":1})")->status(), 201U);
    EXPECT_EQ(desk.put("/v1/locks/a?ttl=1m", R"({"limit":12288})")->status(), 201U);
    EXPECT_EQ(desk.put("/v1/locks/b?ttl=1m", R"({"limit":12289})")->status(), 400U);
}

TEST(FieldLimits, HoldAWaitToTenMinutes) {
    testing::Desk desk;
    const auto several = [](const std::string& wait) {
        return R"({"ttl":"1m","locks":[{"name":"several"}],"wait":")" + wait + "\"}";
    };

    EXPECT_EQ(desk.put("/v1/locks/a?ttl=1m&wait=10m1ms")->status(), 400U);
    EXPECT_EQ(desk.put("/v1/locks/a?ttl=1m&wait=10m")->status(), 201U);
    EXPECT_EQ(desk.post("/v1/locks", several("10m1ms"))->status(), 400U);
    EXPECT_EQ(desk.post("/v1/locks", several("10m"))->status(), 201U);
}

TEST(FieldLimits, HoldAListOfVotersTo32) {
    testing::Desk desk;
    std::string ids = "1";
    for (int id = 2; id <= 32; ++id) ids += ',' + std::to_string(id);

    EXPECT_EQ(desk.put("/v1/members", R"({"voters":[)" + ids + "]}")->code(), "member-not-found");
    EXPECT_THAT(desk.put("/v1/members", R"({"voters":[)" + ids + ",33]}")->json().dump(),
                ::testing::HasSubstr("more than 32"));
}

}  // namespace
}  // namespace gavel::api
