#include "core/requests/lock_waits.h"

#include <gmock/gmock.h>

#include "tests/unit/core/core_parts.h"

namespace gavel::core {
namespace {

class LockWaitsTest : public CoreParts {
protected:
    LockWaitsTest() { run(statemachine::AcquireLock{.name = "l", .session = holder}); }

    statemachine::Applied run(const statemachine::Command& command) {
        auto applied = execute_command(command);
        waits.on_applied(command, applied);
        return applied;
    }
    void wait(std::uint64_t ticket, statemachine::DurationMs leave_after = 0) {
        const statemachine::Command acquire = statemachine::AcquireLock{
            .name = "l", .session = contender, .wait = 5'000, .leave_after = leave_after};
        const statemachine::Entry entry{.request = {1, 1, ticket}, .command = acquire};
        const auto applied = context.machine.apply(context.machine.slot().next(), entry);
        waits.on_applied(acquire, applied);
        waits.add({ticket, context.now + 6'000}, acquire, applied);
    }
    template <class Outcome>
    bool was_answered_with(std::uint64_t ticket) {
        const auto answers = take_answers<Turn::Submitted>();
        return answers.size() == 1 && answers[0].ticket == ticket &&
               std::holds_alternative<Outcome>(std::get<Executed>(answers[0].result).outcome);
    }

    statemachine::SessionId holder = open_session();
    statemachine::SessionId contender = open_session();
};

TEST_F(LockWaitsTest, AWaitingClientGetsItsGrantWhenTheHolderReleases) {
    wait(7);
    EXPECT_TRUE(turn.answers.empty());
    const auto applied = run(statemachine::ReleaseLock{.name = "l", .session = holder});
    ASSERT_EQ(applied.waits.size(), 1U);
    EXPECT_TRUE(std::holds_alternative<statemachine::WaitEnded>(applied.waits[0]));
    EXPECT_TRUE(was_answered_with<statemachine::LockGranted>(7));
    EXPECT_EQ(waits.size(), 0U);
}

TEST_F(LockWaitsTest, AWaitEndsWithItsSession) {
    wait(7);
    run(statemachine::EndSession{contender});
    EXPECT_TRUE(was_answered_with<statemachine::SessionNotFound>(7));
}

TEST_F(LockWaitsTest, ALaterRequestOfTheSessionReplacesTheEarlierOne) {
    wait(7);
    wait(8);
    EXPECT_TRUE(was_answered_with<statemachine::LockHeld>(7));
    EXPECT_EQ(waits.size(), 1U);
}

TEST_F(LockWaitsTest, APlaceIsRemovedOnceNoRequestWasOpenForItsLeaveAfter) {
    wait(7, 500);
    advance(6'000);
    EXPECT_TRUE(waits.due_removals().empty());
    waits.expire(expiry());
    EXPECT_EQ(waits.size(), 0U);
    advance(200);
    EXPECT_TRUE(waits.due_removals().empty());
    advance(500);
    EXPECT_EQ(waits.due_removals().size(), 1U);
}

}  // namespace
}  // namespace gavel::core
