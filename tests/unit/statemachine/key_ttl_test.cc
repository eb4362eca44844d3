#include <gmock/gmock.h>

#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "statemachine/refounding.h"
#include "tests/unit/statemachine/driver.h"

namespace gavel::statemachine {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class KeyTtl : public testing::Test {
protected:
    using Verb = ConsulOperation::Verb;

    KeyTtl() {
        driver.run(RaiseLevel{key_ttl_level, 1});
        run(LeaderStart{});
    }

    Entry entry_of(Command command) const {
        return {.stamp = driver.now(), .command = std::move(command), .reading = leader};
    }
    Applied run(Command command) { return driver.run(entry_of(std::move(command))); }
    Revision put(const std::string& name, DurationMs ttl, const std::string& value = "v") {
        const Applied applied = run(PutKey{.key = name, .value = Bytes(value), .ttl = ttl});
        EXPECT_TRUE(std::holds_alternative<KeyPut>(applied.outcome));
        return applied.revision;
    }
    // Returns the keys that one ExpireKeys deletes after this time.
    std::vector<std::string> expired_after(DurationMs time) {
        leader.at += time;
        return expired_by(run(ExpireKeys{}));
    }
    static std::vector<std::string> expired_by(const Applied& applied) {
        std::vector<std::string> names;
        for (const Event& event : applied.events) {
            const auto& deleted = std::get<KeyDeletedEvent>(event.body);
            if (deleted.is_expiry) names.push_back(deleted.key);
        }
        return names;
    }
    Outcome roll_back_to(Revision revision) {
        return run(RollBack{.target = "a/", .is_prefix = true, .to = revision}).outcome;
    }
    Ptr<KeyValue> key(const std::string& name) const { return driver.machine().key(name); }

    Driver driver{{.expired_per_command = 3}};
    Reading leader{.ballot = 5, .at = 1};
};

TEST_F(KeyTtl, EndsAfterExactlyItsTimeWhateverTheDate) {
    put("k", 5'000);
    put("permanent", 0);
    driver.pass(86'400'000);

    EXPECT_THAT(expired_after(4'999), IsEmpty());
    EXPECT_THAT(expired_after(1), ElementsAre("k"));
    EXPECT_EQ(driver.machine().key_count(), 1U);
    EXPECT_EQ(driver.machine().next_ttl_end(), std::nullopt);
}

TEST_F(KeyTtl, IsSetByEachPut) {
    for (const char* name : {"kept", "renewed", "deleted"}) put(name, 1'000);
    put("limited", 0);
    leader.at += 500;
    put("kept", 0);
    put("renewed", 1'000);
    run(Transact{.then = {PutOperation{.key = "limited", .ttl = 2'000}}});
    EXPECT_THAT(expired_by(run(DeleteKey{.key = "deleted"})), IsEmpty());

    EXPECT_THAT(expired_after(999), IsEmpty());
    EXPECT_THAT(expired_after(1), ElementsAre("renewed"));
    EXPECT_THAT(expired_after(1'000), ElementsAre("limited"));
    EXPECT_EQ(key("kept")->version, 2U);
    EXPECT_EQ(driver.machine().expiring_key_count(), 0U);
}

TEST_F(KeyTtl, IsNotChangedByARefusedPutAPreviewOrARetry) {
    Entry first = entry_of(PutKey{.key = "k", .ttl = 1'000});
    first.idempotency = IdempotencyKey{"once", 1};
    const Revision written = driver.run(first).revision;
    leader.at += 500;
    first.reading = leader;

    run(PutKey{.key = "k", .precondition = {Precondition::Kind::absent}, .ttl = 9'000});
    driver.machine().look(PutKey{.key = "k"});
    EXPECT_TRUE(driver.run(first).repeated);
    EXPECT_THAT(expired_after(500), ElementsAre("k"));

    EXPECT_EQ(driver.run(first).revision, written);
    EXPECT_EQ(key("k"), nullptr);
}

TEST_F(KeyTtl, EndsInBoundedStepsByTimeAndThenByNameAlsoAfterARestart) {
    for (const char* name : {"e", "d", "c", "b"}) put(name, 1'000);
    put("a", 1'001);
    put("later", 9'000);
    driver.restart();

    EXPECT_THAT(expired_after(2'000), ElementsAre("b", "c", "d"));
    EXPECT_THAT(expired_after(0), ElementsAre("e", "a"));
}

TEST_F(KeyTtl, EndsOneLargeValueAtATime) {
    for (const char* name : {"a", "b"}) put(name, 1'000, std::string(value_bytes_max, 'v'));

    EXPECT_THAT(expired_after(1'000), ElementsAre("a"));
    EXPECT_THAT(expired_after(0), ElementsAre("b"));
}

TEST_F(KeyTtl, EndsWhileStorageAndAQuotaAreFull) {
    run(SetQuota{"a/", {.keys = 1}});
    put("a/k", 1'000);
    leader.at += 1'000;
    Entry expiry = entry_of(ExpireKeys{});
    expiry.spares_room = true;

    EXPECT_THAT(expired_by(driver.run(expiry)), ElementsAre("a/k"));
    put("a/next", 0);
}

TEST_F(KeyTtl, ContinuesUnderANewLeader) {
    put("k", 5'000);
    expired_after(3'000);
    leader = {.ballot = 6, .at = 100'000};

    EXPECT_THAT(expired_after(0), IsEmpty());
    EXPECT_THAT(expired_after(1'999), IsEmpty());
    EXPECT_THAT(expired_after(1), ElementsAre("k"));
}

TEST_F(KeyTtl, IsWholeIfADeposedLeaderStampedThePutLongAgo) {
    const Entry late = entry_of(PutKey{.key = "k", .ttl = 1'000});
    leader = {.ballot = 6, .at = 1};
    run(LeaderStart{});
    driver.run(late);

    EXPECT_THAT(expired_after(60'000), IsEmpty());
    EXPECT_THAT(expired_after(999), IsEmpty());
    EXPECT_THAT(expired_after(1), ElementsAre("k"));
}

TEST_F(KeyTtl, KeepsItsRestInARecoveredCluster) {
    put("k", 5'000);
    expired_after(3'000);
    const Member founder{.id = driver.machine().globals().next_member, .name = "new"};
    const Refounding fresh = refound(driver.machine(), 1'000'000, founder);
    Machine machine(Limits{}, fresh.globals.alpha, {});
    for (const Row& row : fresh.rows) machine.load(row);
    ASSERT_TRUE(machine.finish_load(fresh.globals));
    const auto expired_at = [&](DurationMs at) {
        leader = {.ballot = 1, .at = at};
        return expired_by(machine.apply(machine.slot().next(), entry_of(ExpireKeys{})));
    };

    EXPECT_THAT(expired_at(10'000), IsEmpty());
    EXPECT_THAT(expired_at(11'999), IsEmpty());
    EXPECT_THAT(expired_at(12'000), ElementsAre("k"));
}

TEST_F(KeyTtl, AndItsEndAreInTheHistory) {
    const Revision written = put("k", key_ttl_ms_max);
    const KeyValue value = *key("k");
    expired_after(key_ttl_ms_max);
    driver.restart();

    const auto changes = driver.machine().key_changes("k", UINT64_MAX, 9).changes;
    ASSERT_EQ(changes.size(), 2U);
    EXPECT_TRUE(std::get<Ptr<KeyDeletion>>(changes[0])->is_expiry);
    EXPECT_EQ(*std::get<Ptr<KeyValue>>(changes[1]), value);
    const auto events = driver.machine().history(written, 9).at(0)->events;
    EXPECT_TRUE(std::get<KeyDeletedEvent>(events.at(0).body).is_expiry);
}

TEST_F(KeyTtl, KeepsRollbacksAwayFromItsKeyAlsoThroughATag) {
    put("a/permanent", 0, "old");
    put("a/expired", 1'000);
    const Revision then = put("a/live", 9'000, "old");
    run(SetTag{.name = "good", .prefix = "a/"});
    put("a/permanent", 0, "new");
    put("a/live", 9'000, "new");
    put("a/later", 9'000);
    expired_after(1'000);

    EXPECT_EQ(roll_back_to(then), (Outcome{RolledBack{.restored = 1}}));
    EXPECT_EQ(key("a/expired"), nullptr);
    EXPECT_EQ(key("a/live")->value.view(), "new");
    EXPECT_EQ(driver.machine().expiring_key_count(), 2U);
    EXPECT_EQ(run(RollBack{.target = "a/expired", .to = then}).outcome,
              (Outcome{RollBackRefused{RollBackRefused::Reason::ephemeral, "a/expired"}}));
}

TEST_F(KeyTtl, BlocksTheRollbackOfThePermanentValueThatItHides) {
    const Revision then = put("a/k", 0, "permanent");
    put("a/k", 1'000, "temporary");

    EXPECT_EQ(roll_back_to(then),
              (Outcome{RollBackRefused{RollBackRefused::Reason::ephemeral, "a/k"}}));
    expired_after(1'000);
    EXPECT_EQ(roll_back_to(then), (Outcome{RolledBack{.restored = 1}}));
    EXPECT_EQ(key("a/k")->value.view(), "permanent");
}

TEST_F(KeyTtl, IsNoReasonToDeleteAPermanentKeyThatIsRolledBackByName) {
    const Revision then = put("a/k", 9'000, "temporary");
    put("a/k", 0, "permanent");

    EXPECT_EQ(run(RollBack{.target = "a/k", .to = then}).outcome,
              (Outcome{RollBackRefused{RollBackRefused::Reason::ephemeral, "a/k"}}));
    EXPECT_EQ(roll_back_to(then), (Outcome{RolledBack{.deleted = 1}}));
}

TEST_F(KeyTtl, KeepsAppliesAwayFromItsKey) {
    put("a/k", 1'000);

    EXPECT_EQ(run(ApplyTree{.prefix = "a/", .puts = {{"a/x", "v"}}, .prunes = true}).outcome,
              Outcome{TreeApplied{.created = 1}});
    EXPECT_EQ(run(ApplyTree{.prefix = "a/", .puts = {{"a/k", "v"}}}).outcome,
              (Outcome{RollBackRefused{RollBackRefused::Reason::ephemeral, "a/k"}}));
}

TEST_F(KeyTtl, IsRemovedByAConsulWriteOrLock) {
    const SessionId session = run(OpenSession{.consul = ConsulTerms{}}).revision;
    for (const char* name : {"set", "locked"}) put(name, 1'000);

    run(ConsulTransact{{{.key = "set", .value = "v"},
                        {.verb = Verb::lock, .key = "locked", .value = "v", .session = session}}});

    EXPECT_THAT(expired_after(1'000), IsEmpty());
    EXPECT_EQ(key("locked")->marks.holder, session);
}

TEST_F(KeyTtl, RunsOnWhenTheConsulSessionThatHoldsItsKeyEnds) {
    const SessionId session = run(OpenSession{.consul = ConsulTerms{}}).revision;
    run(ConsulTransact{{{.verb = Verb::lock, .key = "k", .session = session}}});
    put("k", 1'000);
    leader.at += 500;

    run(EndSession{session});

    EXPECT_EQ(key("k")->marks.holder, 0U);
    EXPECT_THAT(expired_after(500), ElementsAre("k"));
    EXPECT_EQ(driver.machine().globals().keys_changed, driver.machine().revision());
}

}  // namespace
}  // namespace gavel::statemachine
