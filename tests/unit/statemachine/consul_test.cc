#include <gmock/gmock.h>

#include "driver.h"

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
    const KeyValue& key(const std::string& name) { return *driver_.machine().key(name); }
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
    void pass(DurationMs time) {
        for (const DurationMs at : {DurationMs{1}, 1 + time})
            driver_.run(Entry{.command = PutKey{.key = "clock"}, .reading = Reading{1, at}});
    }

private:
    Driver driver_{{.locks_held = 2, .deleted_at_once = 2}};
};

TEST_F(ConsulKeys, WakeNobodyByTheSameValueAgain) {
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

TEST_F(ConsulKeys, AreHeldOnlyByConsulsSessions) {
    EXPECT_EQ(lock("k", driver().open()), Verdict::no_session);
}

TEST_F(ConsulKeys, KeepFlagsAndHolderThroughAPutOfOurOwn) {
    const SessionId holder = open();
    run({.verb = Verb::lock, .key = "k", .flags = 7, .session = holder});

    driver().put("k", "new");

    EXPECT_EQ(key("k").marks, (KeyMarks{7, 1, holder}));
}

TEST_F(ConsulKeys, WaitOutTheLockDelayThoughTheyAreGone) {
    const SessionId holder = open(true, 1'000), next = open();
    lock("k", holder);
    driver().run(EndSession{holder});
    driver().restart();

    pass(999);
    EXPECT_EQ(lock("k", next), Verdict::delayed);
    pass(1);
    EXPECT_EQ(lock("k", next), Verdict::done);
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

TEST_F(ConsulKeys, GoInPiecesOnlyWhereThatIsAskedFor) {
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
