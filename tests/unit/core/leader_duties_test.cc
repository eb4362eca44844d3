#include "core/leader/leader_duties.h"

#include <gmock/gmock.h>

#include "tests/unit/core/core_parts.h"

namespace gavel::core {
namespace {

using LeaderDutiesTest = CoreParts;

TEST_F(LeaderDutiesTest, PinsADirectoryThatItHasMetAndRepeatsThatAfterHalfASecond) {
    execute_command(statemachine::RaiseLevel{statemachine::newest_level, 1});
    LeaderDuties duties(context, peers, upgrade, proposals);
    lead();
    duties.tick();
    EXPECT_TRUE(proposals.empty());

    peers.record_incarnation(peer2, 77);
    duties.tick();
    const auto commands = take_proposed();
    ASSERT_EQ(commands.size(), 1U);
    EXPECT_EQ(std::get<statemachine::PinMembers>(commands[0]).pins.at(0).incarnation, 77U);

    advance(499);
    duties.tick();
    EXPECT_TRUE(proposals.empty());
    advance(1);
    duties.tick();
    EXPECT_EQ(proposals.size(), 1U);
}

}  // namespace
}  // namespace gavel::core
