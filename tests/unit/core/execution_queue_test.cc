#include "core/state/execution_queue.h"

#include <gmock/gmock.h>

#include "tests/unit/core/core_parts.h"

namespace gavel::core {
namespace {

class ExecutionQueueTest : public CoreParts {
protected:
    ExecutionQueue queue{context, turn};
};

TEST_F(ExecutionQueueTest, ATurnStopsAtItsBudgetUnlessTheMemberIsFarBehind) {
    limits.unexecuted = 1;
    queue.push({{1}, {}});
    EXPECT_TRUE(queue.has_due());
    queue.charge(limits.turn_cost);
    EXPECT_FALSE(queue.has_due());
    queue.push({{2}, {}});
    EXPECT_TRUE(queue.has_due());
}

TEST_F(ExecutionQueueTest, ALongCommandIsPostponedByOneTurn) {
    queue.push({{1}, {"short"}});
    EXPECT_TRUE(queue.postpone_first(limits.turn_cost));
    EXPECT_FALSE(queue.has_due());
    queue.begin_turn();
    EXPECT_TRUE(queue.has_due());
    EXPECT_FALSE(queue.postpone_first(limits.turn_cost));
}

TEST_F(ExecutionQueueTest, AnUndecodableCommandBlocksExecutionUnlessItsSlotIsSkipped) {
    context.config.skipped.insert(paxos::Slot{1});
    queue.push({{1}, {"\xff"}});
    queue.push({{2}, {"\xff"}});
    EXPECT_FALSE(queue.decode_first().at(0).has_value());
    EXPECT_TRUE(queue.undecodable().empty());
    queue.pop();
    EXPECT_FALSE(queue.decode_first().at(0).has_value());
    EXPECT_TRUE(queue.undecodable().contains(paxos::Slot{2}));
}

}  // namespace
}  // namespace gavel::core
