#include <gmock/gmock.h>

#include "statemachine/deduplication/client_sequences.h"
#include "statemachine/deduplication/write_records.h"
#include "statemachine/refounding.h"
#include "tests/unit/statemachine/driver.h"

namespace gavel::statemachine {
namespace {

// Provides a state at level 8 whose tables hold only a few records.
class Deduplicating : public testing::Test {
protected:
    static constexpr std::uint64_t record = WriteRecords::record_bytes;
    static constexpr DurationMs ten_minutes = 600'000;
    static constexpr Limits small{.idempotency_keys = 4,
                                  .idempotency_bytes = 4 * record,
                                  .idempotency_reserve_bytes = 2 * record,
                                  .client_bytes = 2 * record};

    Deduplicating() { raise_to(sequence_level); }

    void raise_to(FormatLevel level) {
        run(RaiseLevel{level, driver.machine().globals().epochs.back().number});
        run(PinMembers{});  // This starts the age clock.
    }
    Entry entry(Command command) const {
        return {.stamp = 1, .command = std::move(command), .reading = Reading{1, clock}};
    }
    Applied run(Command command) { return driver.run(entry(std::move(command))); }
    Applied run(const std::string& key, Command command, std::uint64_t fingerprint = 7) {
        Entry keyed = entry(std::move(command));
        keyed.idempotency = IdempotencyKey{key, fingerprint, storage_is_low};
        keyed.caller = caller;
        keyed.spares_room = spares_room;
        return driver.run(keyed);
    }
    Applied put(const std::string& key) { return run(key, PutKey{.key = "k"}); }
    std::uint64_t puts() const { return driver.machine().key("k")->version; }

    static std::string sequenced(char client, std::uint64_t sequence, Revision revision = 0) {
        return "gavel-seq." + std::string(16, client) + '.' + std::to_string(sequence) + '.' +
               std::to_string(revision);
    }
    Revision now() const { return driver.machine().revision(); }
    DeduplicationUsage use() const { return driver.machine().deduplication_use(); }

    void fill_with_plain_keys() {
        for (const char* key : {"1", "2", "3", "4"}) put(key);
        ASSERT_EQ(put("5").outcome, full);
    }
    // Enables access control, and returns a caller that may write all keys.
    Caller writer(const std::string& name, Allowance allowance = {}) {
        const auto change = [this](AccessChange what) {
            Entry by_operator = entry(ChangeAccess{.change = std::move(what)});
            by_operator.caller = {.by = Caller::By::socket};
            driver.run(by_operator);
        };
        change(EnableAccess{});
        change(SetPolicy{{name, {{Realm::config, "", verb::write}}}});
        change(SetIdentity{{name, {name}, {}, allowance}});
        change(AddToken{++tokens, std::string(token_digest_bytes, 'd'), name, "", "", 0});
        return {.by = Caller::By::token, .token = tokens};
    }

    const Outcome full = LimitReached{LimitReached::What::idempotency_keys};
    Driver driver{small};
    DurationMs clock = 1;
    Caller caller{};
    bool spares_room = false;
    bool storage_is_low = false;
    TokenId tokens = 0;
};

using SequencedWrite = Deduplicating;
using PlainKeyedWrite = Deduplicating;

TEST(SequencedKeyText, IsParsedOnlyInItsExactForm) {
    const auto key = parse_sequenced_key("gavel-seq.0123456789abcdef-_.2.18446744073709551615");
    ASSERT_TRUE(key);
    EXPECT_EQ(key->client, "0123456789abcdef-_");
    EXPECT_EQ(key->sequence, 2U);
    EXPECT_EQ(key->revision, UINT64_MAX);

    const std::string id(16, 'a');
    for (const std::string& rest :
         {std::string(), id, id + ".1", id + ".0.1", id + "..1", id + ".1.", id + ".1.2.",
          id + ".1.2.3.4", id + ".1.2." + std::string(33, 'n'), id + ".+1.1", id + ".1.-1",
          id + ".1.18446744073709551616", id + "!.1.1", std::string(15, 'a') + ".1.1",
          std::string(65, 'a') + ".1.1"}) {
        EXPECT_FALSE(parse_sequenced_key("gavel-seq." + rest)) << rest;
    }
    EXPECT_FALSE(parse_sequenced_key("Gavel-seq." + id + ".1.1"));
}

TEST_F(SequencedWrite, IsExecutedOnceAcrossARestart) {
    const Applied first = put(sequenced('a', 1));
    driver.restart();

    const Applied again = put(sequenced('a', 1));

    EXPECT_TRUE(again.repeated);
    EXPECT_EQ(again.outcome, first.outcome);
    EXPECT_EQ(again.revision, first.revision);
    EXPECT_EQ(run(sequenced('a', 1), PutKey{.key = "k"}, 8).outcome,
              Outcome(IdempotencyKeyReused{}));
    EXPECT_EQ(puts(), 1U);
}

TEST_F(SequencedWrite, OfACloneOfItsClientIsNotTakenForARepeat) {
    put(sequenced('a', 1) + ".original");

    EXPECT_EQ(put(sequenced('a', 1) + ".clone").outcome, Outcome(IdempotencyKeyReused{}));
    EXPECT_TRUE(put(sequenced('a', 1) + ".original").repeated);
    EXPECT_EQ(use().clients, 1U);
}

TEST_F(SequencedWrite, TakesOneRecordForAllWritesOfAClient) {
    for (std::uint64_t sequence = 1; sequence <= 100; ++sequence) put(sequenced('a', sequence));

    EXPECT_EQ(puts(), 100U);
    EXPECT_EQ(use().clients, 1U);
    EXPECT_EQ(use().plain_keys, 0U);
}

TEST_F(SequencedWrite, IsNeverExecutedAfterAHigherSequenceNumber) {
    put(sequenced('a', 2));

    EXPECT_EQ(put(sequenced('a', 1)).outcome, Outcome(IdempotencyKeyExpired{0}));
    EXPECT_EQ(puts(), 1U);
}

TEST_F(SequencedWrite, IsRefusedAfterTheEvictionOfItsClient) {
    const std::string key = sequenced('a', 1, now());
    put(key);
    clock += 500;
    put(sequenced('b', 1));
    put(sequenced('c', 1));
    clock += 300;
    driver.restart();

    EXPECT_EQ(put(key).outcome, Outcome(IdempotencyKeyExpired{300}));
    EXPECT_EQ(puts(), 3U);
    EXPECT_EQ(use().clients, 2U);
}

// The leader resumes after a pause, and proposes two writes before it reads its clock again.
TEST_F(SequencedWrite, DoesNotCountAPauseBeforeItsExecutionAsRetained) {
    put(sequenced('a', 1));
    put(sequenced('b', 1));
    clock += 5'000;
    put(sequenced('c', 1));
    clock += 10;

    EXPECT_EQ(put(sequenced('a', 1)).outcome, Outcome(IdempotencyKeyExpired{10}));
}

TEST_F(SequencedWrite, OfANewClientNeedsARevisionAtOrAboveTheFloor) {
    const Revision floor = put(sequenced('a', 1)).revision;
    put(sequenced('b', 1));
    put(sequenced('c', 1));

    EXPECT_EQ(put(sequenced('d', 1, floor - 1)).outcome, Outcome(IdempotencyKeyExpired{0}));
    EXPECT_EQ(put(sequenced('d', 2, floor)).outcome, Outcome(KeyPut{.version = 4}));
}

TEST_F(SequencedWrite, EvictsTheClientThatWroteLeastRecently) {
    put(sequenced('a', 1));
    put(sequenced('b', 1));
    put(sequenced('a', 2));
    put(sequenced('c', 1));

    EXPECT_TRUE(put(sequenced('a', 2)).repeated);
    EXPECT_EQ(put(sequenced('a', 3)).outcome, Outcome(KeyPut{.version = 5}));
    EXPECT_EQ(put(sequenced('b', 1)).outcome, Outcome(IdempotencyKeyExpired{0}));
}

TEST_F(SequencedWrite, IsRefusedWithARevisionOfTheFuture) {
    put(sequenced('a', 1));
    clock += 500;

    EXPECT_EQ(put(sequenced('a', 2, now() + 1)).outcome, Outcome(IdempotencyKeyExpired{0}));
    EXPECT_EQ(put(sequenced('b', 1, now() + 1)).outcome, Outcome(IdempotencyKeyExpired{0}));
}

TEST_F(SequencedWrite, WorksWhileTheTableOfPlainKeysIsFull) {
    fill_with_plain_keys();

    EXPECT_EQ(put(sequenced('a', 1)).outcome, Outcome(KeyPut{.version = 5}));
}

TEST_F(Deduplicating, RecognisesARetryAcrossTheUpgrade) {
    driver = Driver(small);
    raise_to(files_level);
    put(sequenced('a', 1));
    put("plain");
    EXPECT_EQ(use().clients, 0U);
    raise_to(sequence_level);

    EXPECT_TRUE(put(sequenced('a', 1)).repeated);
    EXPECT_TRUE(put("plain").repeated);
    EXPECT_EQ(puts(), 2U);
}

TEST_F(Deduplicating, RecognisesARetryAfterARecovery) {
    put(sequenced('a', 1));
    put("plain");
    Refounding fresh = refound(driver.machine(), 1'000, {.id = 9, .name = "n9"}, OldAccess::kept);
    Machine recovered(small, 8, {});
    for (Row& row : fresh.rows) recovered.load(std::move(row));
    ASSERT_TRUE(recovered.finish_load(fresh.globals));
    driver.machine() = std::move(recovered);

    EXPECT_TRUE(put(sequenced('a', 1)).repeated);
    EXPECT_TRUE(put("plain").repeated);
}

TEST_F(Deduplicating, GivesARepeatedAcquireTheResultOfItsWait) {
    for (const std::string& key : {sequenced('a', 1), std::string("plain")}) {
        const SessionId holder = driver.open(), waiter = driver.open();
        driver.lock(key, holder);
        const AcquireLock acquire{.name = key, .session = waiter, .wait = 10'000};
        ASSERT_TRUE(std::holds_alternative<LockQueued>(run(key, acquire).outcome));
        const Revision grant = run(EndSession{holder}).revision;
        driver.restart();

        EXPECT_EQ(std::get<LockGranted>(run(key, acquire).outcome).token, grant);
    }
}

TEST_F(Deduplicating, KeepsIdentitiesApartButFindsAnAttemptWithoutAToken) {
    put(sequenced('a', 1));
    put("before");
    const Caller one = writer("one"), other = writer("other");
    caller = one;
    EXPECT_TRUE(put(sequenced('a', 1)).repeated);
    EXPECT_TRUE(put("before").repeated);

    for (const std::string& key : {sequenced('b', 1), std::string("after")}) {
        caller = one;
        put(key);
        caller = other;
        EXPECT_FALSE(put(key).repeated);
    }
    EXPECT_EQ(puts(), 6U);
}

TEST_F(SequencedWrite, ThatWasAcknowledgedWithoutATokenIsNotExecutedWithOne) {
    put(sequenced('a', 1));
    put(sequenced('a', 2));
    caller = writer("app");

    EXPECT_EQ(put(sequenced('a', 1)).outcome, Outcome(IdempotencyKeyExpired{}));
    EXPECT_EQ(puts(), 2U);
}

TEST_F(PlainKeyedWrite, KeepsALargeOutcomeAndCountsItsBytes) {
    const Transact transaction{.then = {PutOperation{.key = "k"}, GetOperation{"k"}}};
    const Applied first = run("t", transaction);
    driver.restart();

    EXPECT_EQ(run("t", transaction).outcome, first.outcome);
    EXPECT_EQ(puts(), 1U);
    EXPECT_GT(use().used, record);
}

TEST_F(PlainKeyedWrite, IsKeptForTenMinutesWhileThereAreManyAndElseForADay) {
    fill_with_plain_keys();
    clock += ten_minutes - 1;
    EXPECT_TRUE(put("1").repeated);
    EXPECT_EQ(put("5").outcome, full);

    clock += 1;
    run(NoteTokenUses{});
    EXPECT_EQ(use().plain_keys, 2U);
    EXPECT_FALSE(driver.machine().next_key_expiry());

    clock += small.idempotency_ms - ten_minutes - 1;
    EXPECT_TRUE(put("3").repeated);
    clock += 1;
    EXPECT_FALSE(put("3").repeated);
}

TEST_F(PlainKeyedWrite, FitsTwoThousandTimesASecondWithTheRealLimits) {
    driver = Driver();
    raise_to(sequence_level);
    run("t", Transact{.then = {PutOperation{.key = "a"}, PutOperation{.key = "b"}}});

    EXPECT_GE(use().capacity / use().used, 2'000U * 600);
}

TEST_F(PlainKeyedWrite, HasSeparateReservesForDeletesLocksAndAdministration) {
    fill_with_plain_keys();
    EXPECT_EQ(run("d1", DeleteKey{.key = "k"}).outcome, Outcome(KeyDeleted{}));
    run("d2", DeleteKey{.key = "k"});
    ASSERT_EQ(run("d3", DeleteKey{.key = "k"}).outcome, full);
    driver.restart();

    const AcquireLock acquire{.name = "l", .ttl = 1'000};
    const ReleaseLock force{.name = "l", .force = true};
    const ChangeMembers add{.changes = {AddMember{"new", "new:1", 9, false, sequence_level}}};
    EXPECT_TRUE(std::holds_alternative<LockGranted>(run("a", acquire).outcome));
    EXPECT_TRUE(run("a", acquire).repeated);
    EXPECT_TRUE(std::holds_alternative<LockReleased>(run("f", force).outcome));
    EXPECT_TRUE(std::holds_alternative<MembersChanged>(run("m", add).outcome));
    EXPECT_TRUE(run("m", add).repeated);
    EXPECT_TRUE(run("d1", DeleteKey{.key = "k"}).repeated);
}

TEST_F(PlainKeyedWrite, OfSessionsAndLocksIsExecutedEvenWhenTheirReserveIsFull) {
    fill_with_plain_keys();
    for (const char* key : {"s1", "s2"}) run(key, OpenSession{.ttl = 1'000});

    const auto session = std::get<SessionOpened>(run("s3", OpenSession{.ttl = 1}).outcome).session;
    EXPECT_TRUE(std::holds_alternative<LockGranted>(
        run("a", AcquireLock{.name = "l", .session = session}).outcome));
    EXPECT_TRUE(std::holds_alternative<LockReleased>(
        run("r", ReleaseLock{.name = "l", .session = session}).outcome));
    EXPECT_EQ(run("e", EndSession{session}).outcome, Outcome(SessionEnded{}));
    EXPECT_EQ(use().plain_keys, 6U);
}

TEST_F(PlainKeyedWrite, DoesNotFillAMemberThatIsShortOfStorage) {
    driver = Driver({.idempotency_keys = 2});
    raise_to(sequence_level);
    put("1");
    spares_room = true;
    EXPECT_EQ(put("2").outcome, Outcome(KeyPut{.version = 2}));

    EXPECT_EQ(put("3").outcome, full);
    EXPECT_EQ(run("4", DeleteKey{.key = "k"}).outcome, Outcome(KeyDeleted{}));
}

TEST_F(PlainKeyedWrite, IsTheOnlyKindThatLowStorageRefuses) {
    driver = Driver({.idempotency_keys = 2});
    raise_to(sequence_level);
    storage_is_low = true;
    for (const char* key : {"1", "2"}) put(key);

    EXPECT_EQ(put("3").outcome, full);
    EXPECT_TRUE(put("2").repeated);
    EXPECT_EQ(run(sequenced('a', 1), PutKey{.key = "new"}).outcome,
              Outcome(KeyPut{.version = 1, .created = true}));
    EXPECT_TRUE(std::holds_alternative<LockGranted>(
        run("4", AcquireLock{.name = "l", .ttl = 1'000}).outcome));
}

TEST_F(PlainKeyedWrite, OfLocksTakesOnlyASixteenthOfItsReserveWhileStorageIsLow) {
    driver = Driver({.idempotency_keys = 1, .idempotency_reserve_bytes = 32 * record});
    raise_to(sequence_level);
    storage_is_low = true;
    put("1");

    for (const char* name : {"a", "b", "c", "d"}) {
        EXPECT_TRUE(std::holds_alternative<LockGranted>(
            run(name, AcquireLock{.name = name, .ttl = 1'000}).outcome));
    }
    EXPECT_EQ(use().plain_keys, 3U);
}

TEST_F(PlainKeyedWrite, CountsAgainstTheLimitOfItsIdentity) {
    caller = writer("app", {.idempotency_keys = 1});
    put("1");
    driver.restart();
    EXPECT_EQ(put("2").outcome, Outcome(LimitReached{LimitReached::What::own_idempotency_keys}));

    clock += ten_minutes;
    EXPECT_EQ(put("2").outcome, Outcome(KeyPut{.version = 2}));
    EXPECT_EQ(use().plain_keys, 1U);
}

}  // namespace
}  // namespace gavel::statemachine
