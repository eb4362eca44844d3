#include <gmock/gmock.h>

#include "driver.h"
#include "statemachine/refounding.h"

namespace gavel::statemachine {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class ConsulKeys : public testing::Test {
protected:
    using Verb = ConsulOperation::Verb;
    using Verdict = ConsulTransacted::Verdict;

    ConsulKeys() {
        driver_.run(RaiseLevel{consul_level, driver_.machine().globals().epochs.back().number});
    }

    Driver& driver() { return driver_; }
    KeyValue key(const std::string& name) { return *driver_.machine().key(name); }
    SessionId open(bool deletes_keys = false, DurationMs delay = 0) {
        return driver_
            .run(OpenSession{.lock_delay = delay,
                             .consul = ConsulTerms{.deletes_keys = deletes_keys}})
            .revision;
    }
    Verdict run(const ConsulOperation& operation) {
        return std::get<ConsulTransacted>(driver_.outcome(ConsulTransact{{operation}}))
            .operations.at(0)
            .verdict;
    }
    Verdict lock(const std::string& name, SessionId session) {
        return run({.verb = Verb::lock, .key = name, .value = "v", .session = session});
    }

private:
    Driver driver_{{.locks_held = 2, .deleted_at_once = 2}};
};

TEST_F(ConsulKeys, CreateNoEventForAnUnchangedValue) {
    run({.key = "k", .value = "v", .flags = 1});

    EXPECT_THAT(driver().run(ConsulTransact{{{.key = "k", .value = "v", .flags = 1}}}).events,
                IsEmpty());
    EXPECT_THAT(lines(driver().run(ConsulTransact{{{.key = "k", .value = "v"}}}).events),
                ElementsAre("0! put k"));
}

TEST_F(ConsulKeys, ChangeAllTogetherOrNotAtAll) {
    const Applied applied = driver().run(ConsulTransact{
        {{.key = "a"}, {.verb = Verb::cas, .key = "a"}, {.verb = Verb::get, .key = "b"}}});

    EXPECT_EQ(applied.outcome,
              Outcome(ConsulTransacted{
                  {{Verdict::done, 1}, {Verdict::stale, applied.revision}, {Verdict::absent}}}));
    EXPECT_EQ(driver().machine().key_count(), 0U);
}

TEST_F(ConsulKeys, AreReleasedOrDeletedAtTheEndOfTheirSession) {
    const SessionId releases = open(), deletes = open(true);
    lock("released", releases);
    lock("deleted", deletes);
    EXPECT_EQ(lock("released", deletes), Verdict::not_holder);
    driver().restart();

    EXPECT_THAT(lines(driver().run(EndSession{releases}).events), ElementsAre("0! put released"));
    EXPECT_THAT(lines(driver().run(EndSession{deletes}).events), ElementsAre("0! delete deleted"));
    EXPECT_EQ(key("released").marks, (KeyMarks{.lock_index = 1}));
    EXPECT_EQ(key("released").value, Bytes("v"));
}

TEST_F(ConsulKeys, AreReleasedInPiecesThatFitASnapshot) {
    const SessionId holder = open();
    for (const char* name : {"a", "b", "c"})
        run({.verb = Verb::lock,
             .key = name,
             .value = std::string(1U << 20U, 'v'),
             .session = holder});

    EXPECT_THAT(lines(driver().run(EndSession{holder}).events), ElementsAre("0 put a", "1! put b"));
    for (const Verb verb : {Verb::check_session, Verb::unlock})
        EXPECT_EQ(run({.verb = verb, .key = "c", .session = holder}), Verdict::not_holder);
    EXPECT_THAT(lines(driver().run(EndSession{holder}).events), ElementsAre("0! put c"));
}

TEST_F(ConsulKeys, DoNotDelayTheDeletionOfOtherSessionsEphemeralKeys) {
    const SessionId heavy = open(), own = driver().open();
    for (const char* name : {"a", "b"})
        run({.verb = Verb::lock,
             .key = name,
             .value = std::string(1U << 20U, 'v'),
             .session = heavy});
    driver().run(PutKey{.key = "primary", .session = own});
    driver().lock("l", own);

    driver().run(ExpireSessions{{heavy, own}, driver().machine().globals().leader_start});

    EXPECT_EQ(driver().machine().key("primary"), nullptr);
}

TEST_F(ConsulKeys, AreNotEphemeralOnceTheyAreWritten) {
    driver().run(PutKey{.key = "k", .value = "v", .session = driver().open()});

    run({.key = "k", .value = "v"});

    EXPECT_EQ(key("k").session, 0U);
}

TEST_F(ConsulKeys, AreAllThatConsulsSessionsCanHold) {
    const SessionId session = open();

    EXPECT_EQ(driver().outcome(AcquireLock{.name = "l", .session = session}),
              Outcome(SessionNotFound{session}));
}

TEST_F(ConsulKeys, WaitTwoMinutesAtMostForTheHoldersOfALostCluster) {
    for (const DurationMs ttl : {0, 30'000, 86'400'000}) {
        const SessionId holder =
            driver().run(OpenSession{.ttl = ttl, .consul = ConsulTerms{}}).revision;
        run({.verb = Verb::lock,
             .key = std::to_string(ttl),
             .value = std::string(1U << 20U, 'v'),
             .session = holder});
    }

    std::vector<DurationMs> delays;
    for (const Row& row :
         refound(driver().machine(), 100, {.id = 9, .name = "n9"}, OldAccess::kept).rows) {
        if (const auto* delay = std::get_if<Ptr<KeyDelay>>(&row.value))
            delays.push_back((*delay)->delay);
    }

    EXPECT_THAT(delays, ElementsAre(120'000, 30'000, 120'000));
    driver().run(PutKey{.key = "ephemeral", .session = open()});
    EXPECT_EQ(left_behind(driver().machine()).keys, 1U);
}

TEST_F(ConsulKeys, AreHeldOnlyByConsulsSessions) {
    EXPECT_EQ(lock("k", driver().open()), Verdict::no_session);
}

TEST_F(ConsulKeys, KeepFlagsAndHolderThroughANativePut) {
    const SessionId holder = open();
    run({.verb = Verb::lock, .key = "k", .flags = 7, .session = holder});

    driver().put("k", "new");

    EXPECT_EQ(key("k").marks, (KeyMarks{7, 1, holder}));
}

TEST_F(ConsulKeys, KeepTheirLockDelayAfterDeletion) {
    const SessionId holder = open(true, 1'000);
    lock("k", holder);
    const Revision ended = driver().run(EndSession{holder}).revision;
    driver().restart();
    EXPECT_THAT(driver().machine().ends_of_key_delays(), ElementsAre(EndKeyDelays{ended, 1'000}));

    driver().run(EndKeyDelays{ended, 999});
    EXPECT_EQ(lock("k", open()), Verdict::delayed);
    driver().run(EndKeyDelays{ended, 1'000});
    EXPECT_EQ(lock("k", open()), Verdict::done);
    for (const auto& [row, value] : driver().stored()) EXPECT_NE(row.table, Table::delays);
}

TEST_F(ConsulKeys, HaveNoMoreDelaysThanThereMayBeLocks) {
    const SessionId holder = open(true, 1'000);
    lock("a", holder);
    lock("b", holder);
    driver().run(EndSession{holder});

    EXPECT_EQ(driver().outcome(
                  ConsulTransact{{{.verb = Verb::lock, .key = "c", .session = open(true, 1)}}}),
              Outcome(LimitReached{LimitReached::What::locks}));
    EXPECT_EQ(lock("c", open()), Verdict::done);
}

TEST_F(ConsulKeys, AreLeftToTheirHolderByARollback) {
    const Revision before = driver().put("app/leader", "nobody");
    lock("app/leader", open());

    driver().run(RollBack{.target = "app/", .is_prefix = true, .to = before});

    EXPECT_EQ(key("app/leader").value, Bytes("v"));
}

TEST_F(ConsulKeys, AreDeletedInBatchesOnlyOnRequest) {
    for (const char* name : {"a", "a/", "ab", "b"}) run({.key = name});

    EXPECT_EQ(driver().outcome(ConsulTransact{{{.verb = Verb::remove_tree, .key = "a"}}}),
              Outcome(TooMuch{TooMuch::What::keys_deleted}));
    for (const std::uint64_t are_left : {1U, 0U}) {
        EXPECT_EQ(driver().outcome(ConsulTransact{{{.verb = Verb::prune, .key = "a"}}}),
                  Outcome(ConsulTransacted{{{Verdict::done, are_left}}}));
    }
    EXPECT_EQ(driver().machine().key_count(), 1U);
}

}  // namespace
}  // namespace gavel::statemachine
