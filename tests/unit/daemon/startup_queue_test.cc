#include "daemon/node/request_dispatcher.h"

#include <gmock/gmock.h>

#include <chrono>
#include <cstddef>
#include <vector>

namespace gavel::daemon {
namespace {

class StartupQueueTest : public testing::Test {
protected:
    void hold_for_minutes(int minutes) {
        queue.hold(std::chrono::minutes(minutes),
                   [this](auto left) { was_admitted.push_back(left.has_value()); });
    }

    StartupQueue queue;
    std::vector<bool> was_admitted;
};

TEST_F(StartupQueueTest, RejectsAnExpiredRequestAndHoldsTheOthersUntilItOpens) {
    hold_for_minutes(1);
    hold_for_minutes(0);

    queue.release(false);
    EXPECT_THAT(was_admitted, testing::ElementsAre(false));
    queue.release(true);
    EXPECT_THAT(was_admitted, testing::ElementsAre(false, true));
}

TEST_F(StartupQueueTest, RejectsARequestAtOnceWhenItIsFull) {
    for (std::size_t count = 0; count <= StartupQueue::requests_max; ++count) hold_for_minutes(1);

    EXPECT_THAT(was_admitted, testing::ElementsAre(false));
}

}  // namespace
}  // namespace gavel::daemon
