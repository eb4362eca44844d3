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

TEST(Leisure, RestsThreeTimesAsLongAsItWorked) {
    Leisure leisure(1h);
    leisure.grant(true);

    EXPECT_GE(rest_after(leisure, 20ms), 60ms);
}

// Each of the next three would rest for 1.5 s without its rule.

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
    auto rest = std::async(std::launch::async, [&leisure] { return rest_after(leisure, 500ms); });
    ASSERT_EQ(rest.wait_for(600ms), std::future_status::timeout);

    leisure.grant(false);

    EXPECT_LT(rest.get(), 1400ms);
}

}  // namespace
}  // namespace gavel::daemon
