#include <gmock/gmock.h>

#include <algorithm>
#include <set>
#include <vector>

#include "base/prng.h"
#include "statemachine/deduplication/write_records.h"
#include "tests/unit/statemachine/tenants.h"

namespace gavel::statemachine {
namespace {

class TenantKeys : public Tenants {
protected:
    static constexpr std::uint64_t record = WriteRecords::record_bytes;
    static constexpr DurationMs ten_minutes = 600'000;

    static std::string sequenced(int client, std::uint64_t sequence, Revision revision) {
        return "gavel-seq.client-with-number-" + std::to_string(client) + '.' +
               std::to_string(sequence) + '.' + std::to_string(revision);
    }
    // Returns the first key of a client that has seen the current revision.
    std::string new_client() { return sequenced(++clients, 1, driver.machine().revision()); }
    Applied put(const Caller& caller, const std::string& key) {
        return run(caller, PutKey{.key = "k"}, key);
    }
    static bool is_executed(const Applied& applied) {
        return !applied.repeated && std::holds_alternative<KeyPut>(applied.outcome);
    }
    static bool is_expired(const Applied& applied) {
        return std::holds_alternative<IdempotencyKeyExpired>(applied.outcome);
    }

    int clients = 0;
};

TEST_F(TenantKeys, CountALargeOutcomeAsSeveral) {
    const Caller app = tenant("app", {.idempotency_keys = 10});
    const Transact large{.then = std::vector<Operation>(128, PutOperation{.key = "k"})};
    run(app, large, "large");
    driver.restart();

    EXPECT_EQ(usage("app").idempotency_keys, 14U);
    EXPECT_EQ(put(app, "next").outcome, over(What::own_idempotency_keys));
    clock += ten_minutes;
    EXPECT_TRUE(is_executed(put(app, "next")));
    EXPECT_EQ(usage("app").idempotency_keys, 1U);
}

TEST_F(TenantKeys, InAReserveCountAgainstTheLimit) {
    start({.idempotency_bytes = record});
    const Caller app = tenant("app", {.idempotency_keys = 2});
    put(app, "shared");
    run(app, DeleteKey{.key = "k"}, "reserve");

    EXPECT_EQ(as(app, DeleteKey{.key = "k"}, "more"), over(What::own_idempotency_keys));
}

TEST_F(TenantKeys, CannotFillTheReserveForAdministration) {
    start(
        {.idempotency_bytes = record, .idempotency_reserve_bytes = record, .operator_reserve = 0});
    const Caller app = tenant("app");
    put(app, "fills the shared part");
    run(app, ReleaseLock{.name = "l", .force = true}, "breaks");
    run(app, ChangeAccess{RotateToken{99, std::string(token_digest_bytes, 'd'), 1'000}}, "rotates");
    const ChangeAccess add{AddToken{98, std::string(token_digest_bytes, 'd'), "app"}};

    EXPECT_TRUE(std::holds_alternative<AccessChanged>(as(socket, add, "adds")));
    EXPECT_TRUE(run(socket, add, "adds").repeated);
}

TEST_F(TenantKeys, LeaveOperatorsAReserveAboveAFullTable) {
    start({.idempotency_bytes = record, .operator_reserve = 1});
    const Caller app = tenant("app");
    put(app, "1");

    EXPECT_EQ(put(app, "2").outcome, over(What::idempotency_keys));
    EXPECT_TRUE(is_executed(put(socket, "2")));
    EXPECT_EQ(put(socket, "3").outcome, over(What::idempotency_keys));
}

TEST_F(TenantKeys, OfANewClientAreRefusedAtTheLimitButThoseOfReleasesAreNot) {
    const Caller app = tenant("app", {.clients = 1}), other = tenant("other");
    const SessionId session = open(app);
    as(app, acquire("l", session));
    put(app, sequenced(0, 1, 0));

    EXPECT_EQ(put(app, new_client()).outcome, over(What::own_clients));
    EXPECT_TRUE(is_executed(put(app, sequenced(0, 2, 0))));
    EXPECT_TRUE(is_executed(put(other, new_client())));
    EXPECT_TRUE(std::holds_alternative<LockReleased>(
        as(app, ReleaseLock{.name = "l", .session = session}, new_client())));
    EXPECT_EQ(as(app, EndSession{session}, new_client()), Outcome(SessionEnded{}));
    EXPECT_EQ(usage("app").clients, 1U);
}

TEST_F(TenantKeys, OfAnIdleClientMakeRoomAndAreNeverExecutedAgain) {
    const Caller app = tenant("app", {.clients = 1}), other = tenant("other");
    const std::string idle = new_client();
    put(app, idle);
    clock += ten_minutes;

    EXPECT_TRUE(is_executed(put(app, new_client())));
    driver.restart();

    EXPECT_EQ(usage("app").clients, 1U);
    EXPECT_EQ(driver.machine().deduplication_use().clients, 1U);
    EXPECT_TRUE(is_expired(put(app, idle)));
    EXPECT_TRUE(is_executed(put(other, sequenced(0, 1, 0))));
}

TEST_F(TenantKeys, OfAFloodEvictOnlyTheirOwnIdentitysClients) {
    start({.client_bytes = 8 * record});
    const Caller flood = tenant("flood"), quiet = tenant("quiet");
    const std::string of_quiet = new_client(), of_flood = new_client();
    put(quiet, of_quiet);
    put(flood, of_flood);

    for (int i = 0; i < 30; ++i) ASSERT_TRUE(is_executed(put(flood, new_client())));

    EXPECT_TRUE(is_expired(put(flood, of_flood)));
    EXPECT_TRUE(put(quiet, of_quiet).repeated);
    EXPECT_TRUE(is_executed(put(quiet, sequenced(0, 1, 0))));
    EXPECT_TRUE(is_executed(put({}, sequenced(0, 2, 0))));
}

TEST_F(TenantKeys, ThatAnonymousHasLostAreNotExecutedAgainWithAToken) {
    start({.client_bytes = 2 * record});
    const std::string first = new_client();
    put({}, first);
    for (int i = 0; i < 2; ++i) put({}, new_client());

    EXPECT_TRUE(is_expired(put(tenant("app"), first)));
}

TEST_F(TenantKeys, OfARemovedIdentityLeaveAFullTableAfterADay) {
    start({.client_bytes = 3 * record});
    const Caller gone = tenant("gone"), app = tenant("app");
    put(gone, new_client());
    change(RemoveIdentity{"gone"});
    clock += Limits{}.idempotency_ms;

    for (int i = 0; i < 3; ++i) put(app, new_client());

    EXPECT_EQ(usage("app").clients, 3U);
}

TEST_F(TenantKeys, AreExecutedAtMostOnceWhateverIsEvicted) {
    start({.idempotency_ms = 20 * ten_minutes, .client_bytes = 7 * record});
    const std::vector<Caller> callers{{}, tenant("a"), tenant("b", {.clients = 2}), tenant("c")};
    Prng prng(1);
    std::vector<std::pair<Caller, std::string>> sent;
    std::set<std::string> executed;
    std::size_t expired = 0;
    for (int i = 0; i < 1'500; ++i) {
        const bool is_retry = !sent.empty() && prng.chance(50);
        if (!is_retry) sent.emplace_back(callers.at(prng.below(callers.size())), new_client());
        const std::size_t back = is_retry ? prng.below(std::min<std::size_t>(sent.size(), 20)) : 0;
        const auto& [caller, key] = sent.at(sent.size() - 1 - back);
        if (prng.chance(20)) clock += ten_minutes * static_cast<DurationMs>(prng.below(12));
        if (prng.chance(5)) driver.restart();

        const Applied applied = put(caller, key);

        ASSERT_TRUE(!is_executed(applied) || executed.insert(key).second) << "write " << i;
        ASSERT_TRUE(is_retry || !is_expired(applied)) << "write " << i;
        if (is_expired(applied)) ++expired;
    }
    EXPECT_GT(expired, 100U);
}

}  // namespace
}  // namespace gavel::statemachine
