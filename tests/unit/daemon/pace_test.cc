#include "daemon/peers/pace.h"

#include <gmock/gmock.h>

namespace gavel::daemon {
namespace {

using namespace std::chrono_literals;

int frames_at_once(Pace& pace, Pace::Time now) {
    int frames = 0;
    for (; pace.next_frame() <= now && frames < 1'000; ++frames) pace.on_frame(now);
    return frames;
}

TEST(Pace, HoldsNothingBackUntilABurstHasLeft) {
    Pace pace(2ms);

    EXPECT_EQ(frames_at_once(pace, Pace::Time(1s)), Pace::burst);
    EXPECT_EQ(frames_at_once(pace, Pace::Time(1'001ms)), 0);
    EXPECT_EQ(frames_at_once(pace, Pace::Time(1'002ms)), 1);
    EXPECT_EQ(frames_at_once(pace, Pace::Time(1h)), Pace::burst);
}

TEST(Pace, WaitsOneIntervalHoweverManyAwaitedFramesHaveLeft) {
    Pace pace(2ms);

    for (int frame = 0; frame < 1'000; ++frame) pace.on_frame(Pace::Time(1s));

    EXPECT_EQ(pace.next_frame(), Pace::Time(1'002ms));
}

}  // namespace
}  // namespace gavel::daemon
