#include "statemachine/locks/wait_queue.h"

#include <gtest/gtest.h>

namespace gavel::statemachine {
namespace {

TEST(WaitQueue, ReportsEachPositionWhileOthersLeave) {
    constexpr Revision waiters = 3'000;
    WaitQueue queue;
    for (Revision place = 1; place <= waiters; ++place) queue[place] = nullptr;

    for (Revision place = 1; place <= waiters; ++place) {
        if (place % 3 != 0) queue.erase(place);
    }

    for (Revision place = 3; place <= waiters; place += 3) {
        ASSERT_EQ(queue.position_of(place), place / 3);
    }
}

}  // namespace
}  // namespace gavel::statemachine
