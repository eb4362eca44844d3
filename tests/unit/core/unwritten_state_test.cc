#include "core/state/unwritten_state.h"

#include <gmock/gmock.h>

#include "tests/unit/core/core_parts.h"

namespace gavel::core {
namespace {

using UnwrittenStateTest = CoreParts;

TEST_F(UnwrittenStateTest, ABatchTakesTheChangedRowsAndAWholeOneTakesAll) {
    UnwrittenState unwritten(std::make_unique<DirtyRows>(), 0);
    unwritten.add(execute_command(statemachine::PutKey{.key = "k"}).changed, 10, turn);
    unwritten.end_slot();
    EXPECT_EQ(unwritten.cost(), 10U);

    EXPECT_GT(unwritten.take_batch(context.machine).rows.size(), 0U);
    EXPECT_EQ(unwritten.cost(), 0U);
    EXPECT_EQ(unwritten.take_batch(context.machine).rows.size(), 0U);
    EXPECT_EQ(unwritten.take_whole(context.machine).rows.size(), context.machine.rows().size());
}

}  // namespace
}  // namespace gavel::core
