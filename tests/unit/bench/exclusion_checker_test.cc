#include "bench/exclusion_checker.h"

#include <gtest/gtest.h>

namespace gavel::bench {
namespace {

TEST(ExclusionChecker, AcceptsHoldsInTurnAndHoldsOfDifferentLocks) {
    ExclusionChecker checker;
    checker.begin_hold(1, 10);
    checker.begin_hold(2, 9);
    checker.end_hold(1);
    checker.begin_hold(1, 11);

    EXPECT_EQ(checker.overlaps(), 0U);
    EXPECT_EQ(checker.stale_tokens(), 0U);
}

TEST(ExclusionChecker, CountsASecondHolder) {
    ExclusionChecker checker;
    checker.begin_hold(1, 10);
    checker.begin_hold(1, 11);

    EXPECT_EQ(checker.overlaps(), 1U);
}

TEST(ExclusionChecker, CountsATokenThatDoesNotGrow) {
    ExclusionChecker checker;
    checker.begin_hold(1, 10);
    checker.end_hold(1);
    checker.begin_hold(1, 10);

    EXPECT_EQ(checker.stale_tokens(), 1U);
}

}  // namespace
}  // namespace gavel::bench
