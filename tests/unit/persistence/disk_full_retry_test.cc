#include "persistence/disk_full_retry.h"

#include <gtest/gtest.h>

namespace gavel::persistence {
namespace {

TEST(DiskFullRetry, PausesLongerAfterALongTryButNotBeyondFiveSeconds) {
    using std::chrono::milliseconds;
    EXPECT_EQ(DiskFullRetry::pause_after(milliseconds(0)), milliseconds(100));
    EXPECT_EQ(DiskFullRetry::pause_after(milliseconds(500)), milliseconds(2'100));
    EXPECT_EQ(DiskFullRetry::pause_after(milliseconds(36'000)), milliseconds(5'000));
}

}  // namespace
}  // namespace gavel::persistence
