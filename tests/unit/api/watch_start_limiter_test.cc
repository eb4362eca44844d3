#include "api/watch/start_limiter.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "tests/unit/api/desk.h"

namespace gavel::api {
namespace {

using testing::Desk;

TEST(WatchStartLimiter, StartsManyWatchesOneBatchAtATime) {
    Desk desk;
    std::vector<std::shared_ptr<testing::FakeCall>> calls(3 * WatchStartLimiter::batch);
    for (auto& call : calls) call = desk.send(Method::get, "/v1/watch?key=a&since=0&wait=0s");
    const auto write = desk.send(Method::put, "/v1/config/b", "v");

    while (!write->answer) ASSERT_TRUE(desk.take_one());

    EXPECT_EQ(calls[WatchStartLimiter::batch]->status(), 0U);
    desk.take_mail();
    for (const auto& call : calls) EXPECT_EQ(call->status(), 200U);
}

TEST(WatchStartLimiter, LetsEveryWatchWithoutAPositionSeeTheNextWrite) {
    Desk desk;
    std::vector<std::shared_ptr<testing::FakeCall>> calls(2 * WatchStartLimiter::batch);
    for (auto& call : calls) call = desk.send(Method::get, "/v1/watch?key=a&wait=1m");

    desk.put("/v1/config/a", "v");

    for (const auto& call : calls) EXPECT_EQ(call->status(), 200U);
}

TEST(WatchStartLimiter, StartsFewDuringABurstAndAWholeBatchAfterwards) {
    Desk desk;
    std::vector<std::shared_ptr<testing::FakeCall>> calls(3 * WatchStartLimiter::batch);
    for (auto& call : calls) call = desk.send(Method::get, "/v1/watch?key=a&since=0&wait=0s");
    // A write completes after all watches that started before it.
    const auto completed_before_a_write = [&] {
        const auto write = desk.send(Method::put, "/v1/config/b", "v");
        while (!write->answer && desk.take_one()) {
        }
        return std::ranges::count(calls, 200U, &testing::FakeCall::status);
    };

    EXPECT_EQ(completed_before_a_write(), 128);
    EXPECT_EQ(completed_before_a_write(), 128 + 4);
    EXPECT_EQ(completed_before_a_write(), 128 + 4 + 128);
}

}  // namespace
}  // namespace gavel::api
