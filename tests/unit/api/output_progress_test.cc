#include <gtest/gtest.h>

#include "api/server/output.h"

namespace gavel::api {
namespace {

// A Unix socket reports the memory of its small pieces, which exceeds the bytes written.
TEST(OutputProgress, IsSeenWhereTheKernelHoldsMoreThanWasWritten) {
    OutputProgress progress;
    progress.end_write(40'000);
    EXPECT_FALSE(progress.sample(200'000).any);
    EXPECT_FALSE(progress.sample(200'000).any);
    EXPECT_TRUE(progress.sample(199'232).any);
}

}  // namespace
}  // namespace gavel::api
