#include "base/fair_queue.h"

#include <gtest/gtest.h>

#include <string>

namespace gavel {
namespace {

std::string drain(FairQueue<char>& queue) {
    std::string order;
    while (!queue.empty()) order += queue.take_first().item;
    return order;
}

TEST(FairQueue, LetsLightItemsOvertakeAndKeepsTheOrderOfEqualOnes) {
    FairQueue<char> queue;
    for (const char heavy : {'A', 'B'}) queue.push(100, heavy);
    for (const char light : {'a', 'b'}) queue.push(1, light);

    EXPECT_EQ(queue.weight(), 202U);
    EXPECT_EQ(drain(queue), "abAB");
    EXPECT_EQ(queue.weight(), 0U);
}

TEST(FairQueue, LetsALightItemOvertakeABurstThatHasBegun) {
    FairQueue<char> queue;
    for (const char heavy : {'A', 'B', 'C'}) queue.push(100, heavy);
    queue.take_first();

    queue.push(1, 'a');

    EXPECT_EQ(drain(queue), "aBC");
}

TEST(FairQueue, DoesNotStarveAHeavyItemAmongManyLightOnes) {
    FairQueue<char> queue;
    for (int i = 0; i < 500; ++i) queue.push(10, 'a');

    queue.push(95, 'A');

    EXPECT_EQ(drain(queue).find('A'), 9U);
}

TEST(FairQueue, DelaysALaneByTheActualCostOfItsItem) {
    FairQueue<char> queue;
    for (const char seems_light : {'a', 'b'}) queue.push(1, seems_light);
    queue.push(100, 'A');

    queue.charge(queue.take_first().weight, 200);

    EXPECT_EQ(drain(queue), "Ab");
}

TEST(FairQueue, SubtractsTheWeightOfRemovedItems) {
    FairQueue<char> queue;
    queue.push(4, 'c');
    queue.push(1, 'a');
    queue.push(2, 'b');

    EXPECT_EQ(queue.take_last().item, 'c');
    queue.erase_if([](char item) { return item == 'a'; });

    EXPECT_EQ(queue.weight(), 2U);
    EXPECT_EQ(drain(queue), "b");
}

}  // namespace
}  // namespace gavel
