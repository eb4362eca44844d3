#include <gtest/gtest.h>

#include "api/server/output.h"

namespace gavel::api {
namespace {

// A Unix socket tells the memory of its small pieces, which is more than was ever written.
TEST(OutputProgress, IsSeenWhereTheKernelHoldsMoreThanWasWritten) {
    OutputProgress progress;
    progress.end_write(40'000);
    EXPECT_FALSE(progress.look(200'000).any);
    EXPECT_FALSE(progress.look(200'000).any);
    EXPECT_TRUE(progress.look(199'232).any);
}

}  // namespace
}  // namespace gavel::api
