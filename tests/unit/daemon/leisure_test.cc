#include "daemon/node/leisure.h"

#include <gtest/gtest.h>

#include <chrono>
#include <future>
#include <thread>

namespace gavel::daemon {
namespace {

using namespace std::chrono_literals;

Leisure::Clock::duration rest_after(Leisure& leisure, Leisure::Clock::duration work) {
    leisure.begin();
    std::this_thread::sleep_for(work);
    const auto began = Leisure::Clock::now();
    leisure.rest_if_due();
    return Leisure::Clock::now() - began;
}

TEST(Leisure, RestsAtLeastThreeTimesAsLongAsItWorked) {
    Leisure leisure(1h);
    leisure.grant(true);

    EXPECT_GE(rest_after(leisure, 20ms), 60ms);
}

// Each of the next two would rest for 1.5 s without its rule.

TEST(Leisure, DoesNotRestUnlessThatIsGranted) {
    Leisure leisure(1h);

    EXPECT_LT(rest_after(leisure, 500ms), 1s);
}

TEST(Leisure, RestsOnlyBrieflyBehindASlowDisk) {
    Leisure leisure;
    leisure.grant(true);

    EXPECT_LT(rest_after(leisure, 500ms), 1s);
}

TEST(Leisure, EndsARestThatIsNoLongerGranted) {
    Leisure leisure(1h);
    leisure.grant(true);
    leisure.begin();
    std::this_thread::sleep_for(1s);
    auto rest = std::async(std::launch::async, [&leisure] { leisure.rest_if_due(); });
    ASSERT_EQ(rest.wait_for(200ms), std::future_status::timeout);

    leisure.grant(false);

    EXPECT_EQ(rest.wait_for(2s), std::future_status::ready) << "the whole rest takes 3 s";
}

}  // namespace
}  // namespace gavel::daemon
