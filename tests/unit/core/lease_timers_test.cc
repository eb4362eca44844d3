#include "core/leader/lease_timers.h"

#include <gmock/gmock.h>

#include "tests/unit/core/core_parts.h"

namespace gavel::core {
namespace {

using LeaseTimersTest = CoreParts;

TEST_F(LeaseTimersTest, ExpiresASessionOneTtlAfterItsLastRenewal) {
    const auto session = open_session(1'000);
    lead();
    advance(600);
    EXPECT_EQ(timers.renew(session).value_or(0), 1'000);
    timers.tick();
    advance(999);
    timers.tick();
    EXPECT_TRUE(proposals.empty());

    advance(1);
    timers.tick();
    const auto commands = take_proposed();
    ASSERT_EQ(commands.size(), 1U);
    EXPECT_EQ(std::get<statemachine::ExpireSessions>(commands[0]).sessions.at(0), session);
    EXPECT_FALSE(timers.renew(session).has_value());
}

TEST_F(LeaseTimersTest, EndsALockWaitWhenItsTimeIsOver) {
    execute_command(statemachine::AcquireLock{.name = "l", .session = open_session()});
    const statemachine::Command acquire =
        statemachine::AcquireLock{.name = "l", .session = open_session(), .wait = 500};
    lead();
    timers.on_applied(acquire, execute_command(acquire));
    advance(500);
    timers.tick();
    const auto commands = take_proposed();
    ASSERT_EQ(commands.size(), 1U);
    EXPECT_EQ(std::get<statemachine::LeaveQueue>(commands[0]).name, "l");
}

}  // namespace
}  // namespace gavel::core
