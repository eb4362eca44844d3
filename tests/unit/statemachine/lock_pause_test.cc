#include "statemachine/lock_pause.h"

#include <gmock/gmock.h>

#include "statemachine/refounding.h"
#include "tests/unit/statemachine/tenants.h"

namespace gavel::statemachine {
namespace {

class LockPause : public Tenants {
protected:
    LockPause() { start({}, one_holder_level); }

    void take_and_release(DurationMs ttl) {
        const auto granted =
            std::get<LockGranted>(as({}, AcquireLock{.name = "job", .ttl = ttl, .lock_delay = 7}));
        as({}, EndSession{granted.session});
    }
    void recover(DurationMs pause) {
        const Machine& old = driver.machine();
        Refounding fresh = refound(old, 1'000'000, {.id = old.globals().next_member, .name = "n"});
        succeed(fresh.globals, 0xf00d, pause);
        for (const Row& row : fresh.rows) recovered.load(row);
        ASSERT_TRUE(recovered.finish_load(fresh.globals));
    }
    Outcome at(TimeMs time, Command command, const Caller& caller = {}) {
        const Entry entry{
            .command = std::move(command), .reading = Reading{1, time}, .caller = caller};
        Outcome outcome = recovered.apply(recovered.slot().next(), entry).outcome;
        recovered.check_invariants();
        return outcome;
    }

    Machine recovered{Limits{}, 1, {}};
};

TEST_F(LockPause, LastsAtLeastAMinute) {
    take_and_release(10'000);

    EXPECT_EQ(safe_lock_pause(driver.machine()), 60'000);
}

TEST_F(LockPause, CoversTheLongestLeaseOfTheLastMonth) {
    take_and_release(600'000);
    clock += lease_period_ms;
    take_and_release(10'000);
    EXPECT_EQ(safe_lock_pause(driver.machine()), 600'007);

    clock += lease_period_ms;
    take_and_release(10'000);

    EXPECT_EQ(safe_lock_pause(driver.machine()), 60'000);
}

TEST_F(LockPause, CoversTheLeaseOfAConsulSessionThatHeldAKey) {
    const auto opened =
        std::get<SessionOpened>(as({}, OpenSession{.ttl = 200'000, .consul = ConsulTerms{}}));
    EXPECT_EQ(safe_lock_pause(driver.machine()), 60'000);

    as({}, consul_lock("k", opened.session));
    as({}, EndSession{opened.session});

    EXPECT_EQ(safe_lock_pause(driver.machine()), 200'000);
}

TEST_F(LockPause, IsNotExtendedByARollingRestart) {
    for (const char* lock : {"gavel/restart", "gavel/restart/n1"}) {
        const auto granted =
            std::get<LockGranted>(as({}, AcquireLock{.name = lock, .ttl = 600'000}));
        as({}, EndSession{granted.session});
    }

    EXPECT_EQ(safe_lock_pause(driver.machine()), 60'000);
}

TEST_F(LockPause, CoversTheHoldersInABackupOfAnOlderLevel) {
    start({}, tenant_level);
    as({}, AcquireLock{.name = "job", .ttl = 600'000});

    EXPECT_EQ(safe_lock_pause(driver.machine()), 600'000);
    recover(1);
    EXPECT_EQ(recovered.globals().level, newest_level);
}

TEST_F(LockPause, QueuesAcquiresUntilALeaderHasMeasuredIt) {
    recover(60'000);

    EXPECT_EQ(at(500'000, AcquireLock{.name = "l", .ttl = 1'000}),
              Outcome(LockHeld{.position = 1}));
    const auto queued =
        std::get<LockQueued>(at(500'001, AcquireLock{.name = "l", .wait = 90'000, .ttl = 1'000}));
    at(559'999, NoteTokenUses{});
    EXPECT_EQ(recovered.holder("l", queued.session), nullptr);

    at(560'000, NoteTokenUses{});

    EXPECT_NE(recovered.holder("l", queued.session), nullptr);
}

TEST_F(LockPause, CoversConsulsLocks) {
    recover(60'000);
    const auto session = std::get<SessionOpened>(at(1, OpenSession{.consul = ConsulTerms{}}));

    EXPECT_FALSE(is_granted(at(2, consul_lock("k", session.session))));
    EXPECT_TRUE(is_granted(at(60'001, consul_lock("k", session.session))));
}

TEST_F(LockPause, IsEndedEarlyOnlyByAnOperator) {
    recover(60'000);
    const AcquireLock acquire{.name = "l", .ttl = 1'000};

    EXPECT_TRUE(std::holds_alternative<Denied>(at(1, ResumeLocks{})));
    EXPECT_FALSE(is_granted(at(2, acquire)));
    at(3, ResumeLocks{}, socket);
    EXPECT_TRUE(is_granted(at(4, acquire)));
}

}  // namespace
}  // namespace gavel::statemachine
