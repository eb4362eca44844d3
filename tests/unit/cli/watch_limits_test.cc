#include "cli/client/watch_limits.h"

#include <gtest/gtest.h>

#include <chrono>

namespace gavel::cli {
namespace {

void time_out_while_catching_up(WatchLimits& limits, int streams) {
    for (int count = 0; count < streams; ++count) {
        limits.on_open();
        limits.on_end(limits.silence(), true);
    }
}

void time_out_while_opening(WatchLimits& limits, int streams) {
    for (int count = 0; count < streams; ++count) limits.on_end(limits.opening(), true);
}

TEST(WatchLimits, DoubleTheSilenceOnceEveryEndpointHasTimedOutWhileCatchingUp) {
    WatchLimits limits(3);

    time_out_while_catching_up(limits, 2);
    EXPECT_EQ(limits.silence(), WatchLimits::shortest);
    time_out_while_catching_up(limits, 1);
    EXPECT_EQ(limits.silence(), 2 * WatchLimits::shortest);
    time_out_while_catching_up(limits, 1'000);
    EXPECT_EQ(limits.silence(), WatchLimits::longest_silence);
    EXPECT_EQ(limits.opening(), WatchLimits::shortest);
}

TEST(WatchLimits, KeepTheSilenceShortThroughAFreezeOfTheWholeCluster) {
    WatchLimits limits(1);
    limits.on_open();
    limits.on_caught_up();

    limits.on_end(std::chrono::minutes(1), true);
    time_out_while_opening(limits, 1'000);

    EXPECT_EQ(limits.silence(), WatchLimits::shortest);
    EXPECT_EQ(limits.opening(), WatchLimits::longest_opening);
}

TEST(WatchLimits, IgnoreFailuresThatAreNotTimeouts) {
    WatchLimits limits(1);

    limits.on_end(std::chrono::milliseconds(1), false);
    limits.on_open();
    limits.on_end(std::chrono::minutes(1), false);

    EXPECT_EQ(limits.opening(), WatchLimits::shortest);
    EXPECT_EQ(limits.silence(), WatchLimits::shortest);
}

TEST(WatchLimits, AreShortAgainAfterAStreamHasCaughtUp) {
    WatchLimits limits(1);
    time_out_while_opening(limits, 2);
    time_out_while_catching_up(limits, 2);

    limits.on_open();
    limits.on_caught_up();

    EXPECT_EQ(limits.opening(), WatchLimits::shortest);
    EXPECT_EQ(limits.silence(), WatchLimits::shortest);
}

}  // namespace
}  // namespace gavel::cli
