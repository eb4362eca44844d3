#include <gmock/gmock.h>

#include "core/core.h"
#include "tests/support/alarms.h"

namespace gavel::core {
namespace {

TEST(CorruptLog, RaisesAnAlarmUntilAnotherMemberSuppliesTheValue) {
    Core core({.self = {1}, .boot = 2}, statemachine::Machine({}, 8, {{.id = 1}, {.id = 2}}),
              {.chosen_prefix = {1}, .faulty = {paxos::Slot{1}}}, paxos::Tick{0}, 0);
    EXPECT_THAT(core.status().alarms,
                testing::ElementsAre(make_alarm(AlarmCode::log_entry_corrupt, {{"slot", 1U}})));

    core.receive({2}, paxos::Message(paxos::LearnAnswer{
                          .from = {1}, .chosen_prefix = {1}, .values = {paxos::Value{}}}));

    EXPECT_THAT(core.status().alarms, testing::IsEmpty());
}

}  // namespace
}  // namespace gavel::core
