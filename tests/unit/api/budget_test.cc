#include "api/budget.h"

#include <gmock/gmock.h>

#include <boost/asio/post.hpp>
#include <string>

#include "api/server/pacing.h"
#include "tests/unit/api/desk.h"

namespace gavel::api {
namespace {

constexpr std::size_t mebibyte = 1U << 20U;

TEST(Budget, RefusesTheLargestFirstAndTheSmallNever) {
    Budget budget(mebibyte);
    auto first = budget.take(mebibyte);
    EXPECT_FALSE(budget.has_room_for(Budget::medium_bytes + 1));
    EXPECT_TRUE(budget.has_room_for(Budget::medium_bytes));

    auto second = budget.hold(std::string(mebibyte, 'x'));
    EXPECT_FALSE(budget.has_room_for(Budget::small_bytes + 1));
    EXPECT_TRUE(budget.has_room_for(Budget::small_bytes));

    first.reset();
    second.reset();
    EXPECT_EQ(budget.held(), 0U);
}

TEST(LargeAnswers, AreRefusedWhileOthersHoldTheBudget) {
    testing::Desk desk({.answers_bytes_max = mebibyte});
    desk.gateway.put("large/a", std::string(mebibyte, 'v'));
    desk.gateway.put("small/a", "v");
    const auto targets = {"/v1/config?prefix=large/", "/v1/watch?prefix=large/&since=0&wait=1s",
                          "/v1/config/large/a?meta=true"};
    const auto get_of = [&](const std::string& key) {
        const std::string body = R"({"then":[{"get":{"key":")" + key + R"("}}]})";
        return desk.post("/v1/transactions", body, testing::as_json)->status();
    };
    auto held = desk.answers.take(2 * mebibyte);

    for (const char* target : targets) {
        const auto refused = desk.get(target);
        EXPECT_EQ(refused->code(), "overloaded") << target;
        EXPECT_EQ(refused->field("Retry-After"), "1");
    }
    EXPECT_EQ(get_of("large/a"), 503U);
    EXPECT_EQ(get_of("small/a"), 200U);
    EXPECT_EQ(desk.get("/v1/config/large/a?meta=true", {{"if-none-match", "*"}})->status(), 304U);
    EXPECT_EQ(desk.get("/v1/config?prefix=small/")->status(), 200U);
    EXPECT_EQ(desk.get("/v1/config/large/a")->status(), 200U) << "the state has those bytes anyway";

    held.reset();
    for (const char* target : targets) EXPECT_EQ(desk.get(target)->status(), 200U) << target;
}

TEST(LargeAnswers, CountAndAreRefusedAfterAWaitAsWell) {
    testing::Desk desk({.answers_bytes_max = mebibyte});
    const auto wait_for_a_put = [&](const std::string& target) {
        const auto tag = '"' + std::to_string(desk.gateway.put("a", "v")) + '"';
        desk.take_mail();
        auto call = desk.get(target, {{"if-none-match", tag}});
        EXPECT_FALSE(call->answer);
        desk.gateway.put("a", std::string(mebibyte, 'v'));
        desk.take_mail();
        return call;
    };

    const auto unread = wait_for_a_put("/v1/watch?key=a&wait=1s");

    EXPECT_GT(desk.answers.held(), mebibyte);
    EXPECT_EQ(wait_for_a_put("/v1/watch?key=a&wait=1s")->status(), 503U);
    EXPECT_EQ(wait_for_a_put("/v1/config/a?meta=true&wait=1s")->status(), 503U);
    EXPECT_EQ(desk.get("/v1/config/a?meta=true&wait=1s", {{"if-none-match", "\"1\""}})->status(),
              503U);
}

TEST(LargeAnswers, ToAWriteWaitForRoom) {
    testing::Desk desk({.answers_bytes_max = mebibyte});
    desk.gateway.put("a", std::string(mebibyte, 'v'));
    auto held = desk.answers.take(mebibyte);
    const auto call = desk.post("/v1/transactions",
                                R"({"then":[{"put":{"key":"b","value":1}},{"get":{"key":"a"}}]})",
                                testing::as_json);
    desk.pass(std::chrono::milliseconds(50));
    EXPECT_FALSE(call->answer);

    held.reset();
    desk.pass(std::chrono::milliseconds(50));

    EXPECT_EQ(call->status(), 200U);
}

TEST(LargeAnswers, AreNotMadeForAClientThatHasGone) {
    testing::Desk desk;
    desk.gateway.put("a", std::string(mebibyte, 'v'));
    const auto call = desk.send(Method::get, "/v1/config?prefix=a");

    call->gone = true;
    desk.take_mail();

    EXPECT_FALSE(call->answer);
}

TEST(SlicedTaskQueue, LetsTheThreadServeOthersBetweenTasks) {
    boost::asio::io_context context;
    SlicedTaskQueue tasks(context);
    std::string order;
    const auto long_task = [&] {
        boost::asio::post(context, [&] { order += 'r'; });
        const auto end = std::chrono::steady_clock::now() + SlicedTaskQueue::slice;
        while (std::chrono::steady_clock::now() < end) {
        }
        order += 'C';
    };
    tasks.add(mebibyte, long_task);
    tasks.add(mebibyte, long_task);
    tasks.add(1, [&] { order += 'c'; });

    context.run();

    EXPECT_EQ(order, "cCrCr");
}

TEST(LargeAnswers, OfAWriteAreMadeForTheAuditEvenIfTheClientHasGone) {
    testing::Desk desk;
    desk.gateway.put("large", std::string(100'000, 'v'));
    const auto call =
        desk.send(Method::post, "/v1/transactions",
                  R"({"then":[{"put":{"key":"k","value":1}},{"get":{"key":"large"}}]})");
    call->gone = true;

    desk.take_mail();

    EXPECT_EQ(call->status(), 200U);
}

}  // namespace
}  // namespace gavel::api
