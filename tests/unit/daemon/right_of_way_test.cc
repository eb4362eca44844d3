#include "daemon/node/right_of_way.h"

#include <gtest/gtest.h>

#include <chrono>
#include <future>

namespace gavel::daemon {
namespace {

using std::chrono::milliseconds;

RightOfWay::Clock::duration time_to_pass(RightOfWay& way) {
    const auto began = RightOfWay::Clock::now();
    way.give_way();
    return RightOfWay::Clock::now() - began;
}

TEST(RightOfWay, HoldsTheWriterThroughALongCommandAndAsLongAgain) {
    RightOfWay way(std::chrono::seconds{30});
    EXPECT_LT(time_to_pass(way), std::chrono::seconds{10});

    way.claim(true);
    auto writer = std::async(std::launch::async, [&way] { way.give_way(); });
    EXPECT_EQ(writer.wait_for(milliseconds{200}), std::future_status::timeout);
    const auto ended = RightOfWay::Clock::now();
    do way.claim(false);
    while (writer.wait_for(milliseconds{1}) == std::future_status::timeout);

    EXPECT_GE(RightOfWay::Clock::now() - ended, milliseconds{200});
    EXPECT_LT(RightOfWay::Clock::now() - ended, std::chrono::seconds{10});
}

TEST(RightOfWay, LetsTheWriterWorkBetweenPausesThoughTheClaimNeverEnds) {
    constexpr milliseconds longest{500};
    RightOfWay way(longest);
    way.claim(true);

    EXPECT_FALSE(way.has_to_make_up());
    EXPECT_GE(time_to_pass(way), longest);
    EXPECT_TRUE(way.has_to_make_up());
    EXPECT_LT(time_to_pass(way), longest);
}

}  // namespace
}  // namespace gavel::daemon
