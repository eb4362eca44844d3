#include "core/state/state_comparison.h"

#include <gmock/gmock.h>

#include "tests/unit/core/core_parts.h"

namespace gavel::core {
namespace {

using StateComparisonTest = CoreParts;

TEST_F(StateComparisonTest, AMemberHasDivergedOnlyWhenAMajorityDisagreesWithIt) {
    comparison.on_executed({HashBook::every_slots});
    const proto::StateHash different{HashBook::every_slots, context.machine.hash() + 1};
    comparison.on_report(peer2, {different});
    EXPECT_FALSE(turn.diverged.has_value());
    comparison.on_report(peer3, {different});
    EXPECT_TRUE(turn.diverged.has_value());
}

}  // namespace
}  // namespace gavel::core
