#include <gmock/gmock.h>

#include <vector>

#include "tests/simulation/limit_model.h"
#include "tests/unit/statemachine/chance.h"
#include "tests/unit/statemachine/tenants.h"

namespace gavel::statemachine {
namespace {

using IdentityUse = Tenants;
using IdentityLimit = Tenants;
using OperatorReserve = Tenants;

TEST_F(IdentityUse, CountsWhatItsSessionsHaveAcrossARestartAndReturnsToZero) {
    const Caller app = tenant("app"), other = tenant("other");
    as(other, acquire("busy", open(other)));
    const OpenSession named{.name = "abc", .ttl = 1'000, .metadata = "{}"};
    const SessionId session = std::get<SessionOpened>(as(app, named)).session;
    const SessionId consul = open_consul(app);
    as(app, acquire("mine", session, "12345"));
    as(app, acquire("busy", session, "1"));
    as(app, consul_lock("leader", consul));
    const IdentityUsage expected{
        .sessions = 2, .locks = 2, .waits = 1, .lock_bytes = 5 + 9 + 5 + 6, .tokens = 1};

    EXPECT_EQ(usage("app"), expected);
    driver.restart();
    EXPECT_EQ(usage("app"), expected);

    for (const SessionId id : {session, consul}) as(app, EndSession{id});
    EXPECT_EQ(usage("app"), IdentityUsage{.tokens = 1});
}

TEST_F(IdentityUse, FollowsEveryWayOfLosingAConsulLock) {
    const Caller app = tenant("app");
    const SessionId session = open_consul(app), native = open(app);
    const std::vector<Command> ways{
        ConsulTransact{{{.verb = ConsulOperation::Verb::unlock, .key = "k", .session = session}}},
        ConsulTransact{{{.verb = ConsulOperation::Verb::remove_tree, .key = "k"}}},
        DeleteKey{.key = "k"}, DeletePrefix{.key = "k"}, PutKey{.key = "k", .session = native}};
    for (const Command& way : ways) {
        as(app, consul_lock("k", session));
        as(app, PutKey{.key = "k", .value = "still held"});
        ASSERT_EQ(usage("app").locks, 1U);

        as(app, way);

        EXPECT_EQ(usage("app").locks, 0U) << way.index();
    }
}

TEST_F(IdentityLimit, OfLocksAppliesToEveryWayOfAsking) {
    const Caller app = tenant("app", {.locks = 1}), other = tenant("other");
    const SessionId session = open(app), consul = open_consul(app);
    as(other, acquire("busy", open(other)));
    ASSERT_TRUE(is_granted(as(app, acquire("first", session))));
    const std::vector<Command> ways{
        acquire("free", session),
        acquire("busy", session),
        acquire("free", open(app)),
        acquire("free", open({})),
        AcquireLock{.name = "free", .ttl = 1'000},
        AcquireLock{.name = "free", .session = session, .mode = LockMode::shared},
        AcquireLocks{.session = session, .locks = {{"a"}, {"b"}}},
        AcquireLocks{.locks = {{"a"}, {"busy"}}, .wait = 1'000, .ttl = 1'000},
        consul_lock("key", consul),
        consul_lock("key", open_consul({}))};
    const IdentityUsage before = usage("app");

    for (std::size_t way = 0; way < ways.size(); ++way)
        EXPECT_EQ(as(app, ways[way]), over(What::own_locks)) << "way " << way;

    EXPECT_EQ(usage("app"), before);
    EXPECT_TRUE(is_granted(as(app, acquire("first", session)))) << "a repeat needs no room";
    EXPECT_TRUE(is_granted(as(other, acquire("free", open(other)))));
    as(app, ReleaseLock{.name = "first", .session = session});
    EXPECT_TRUE(is_granted(as(app, consul_lock("key", consul))));
    EXPECT_TRUE(is_granted(as(app, consul_lock("key", consul))));
    EXPECT_EQ(as(app, acquire("first", session)), over(What::own_locks));
}

TEST_F(IdentityLimit, OfLocksCountsAllLocksOfOneCommand) {
    const Caller app = tenant("app", {.locks = 2});
    const SessionId consul = open_consul(app);
    ConsulTransact three;
    for (const char* key : {"a", "b", "c"})
        three.operations.push_back(consul_lock(key, consul).operations.front());

    EXPECT_EQ(as(app, three), over(What::own_locks));
    EXPECT_EQ(as(app, AcquireLocks{.locks = {{"a"}, {"b"}, {"c"}}, .ttl = 1'000}),
              over(What::own_locks));
    EXPECT_TRUE(is_granted(as(app, AcquireLocks{.locks = {{"a"}, {"b"}}, .ttl = 1'000})));
}

TEST_F(IdentityLimit, OfLocksKeepsRoomForTheGrantOfAWait) {
    const Caller app = tenant("app", {.locks = 1}), other = tenant("other");
    const SessionId session = open(app), holder = open(other);
    as(other, acquire("busy", holder));
    ASSERT_TRUE(is_queued(as(app, acquire("busy", session))));

    EXPECT_EQ(as(app, acquire("free", session)), over(What::own_locks));
    EXPECT_TRUE(is_queued(as(app, acquire("busy", session))));
    as(other, EndSession{holder});
    EXPECT_EQ(usage("app").locks, 1U);
}

TEST_F(IdentityLimit, OfLocksIncludesThoseOfAnonymousWhenItsSessionIsUsed) {
    const Caller app = tenant("app", {.locks = 2});
    for (const char* name : {"a", "b"}) ASSERT_TRUE(is_granted(as(app, acquire(name, open({})))));

    EXPECT_EQ(as(app, acquire("c", open({}))), over(What::own_locks));
    EXPECT_EQ(as(app, consul_lock("c", open_consul({}))), over(What::own_locks));
    EXPECT_EQ(usage("anonymous").locks, 2U);
}

TEST_F(IdentityLimit, OfWaitsAppliesToAWaitThatIsTakenOver) {
    const Caller app = tenant("app", {.waits = 1});
    const SessionId first = open({}), second = open({});
    for (const SessionId session : {open({}), first, second}) as({}, acquire("l", session));

    EXPECT_TRUE(is_queued(as(app, acquire("l", first))));
    EXPECT_EQ(as(app, acquire("l", second)), over(What::own_waits));
    EXPECT_EQ(driver.machine().position("l", second), 2U);
}

TEST_F(IdentityLimit, OfLockBytesCountsEveryNameAndEveryCopyOfMetadata) {
    const Caller app = tenant("app", {.lock_bytes = 10}), other = tenant("other");
    const SessionId session = open(app);
    as(other, acquire("b", open(other)));
    const std::string ten(10, 'x');
    const std::vector<Command> ways{
        OpenSession{.name = ten, .ttl = 1'000, .metadata = "1"},
        acquire("a", session, ten),
        acquire("b", session, ten),
        acquire(ten + 'x', session),
        AcquireLock{.name = "a", .ttl = 1'000, .session_name = "12345678"},
        AcquireLocks{.session = session, .locks = {{"a"}, {"c"}}, .details = {"12345"}},
        consul_lock(ten + 'x', open_consul(app))};

    for (std::size_t way = 0; way < ways.size(); ++way)
        EXPECT_EQ(as(app, ways[way]), over(What::own_lock_bytes)) << "way " << way;

    EXPECT_TRUE(is_granted(as(app, acquire("a", session, "123456789"))));
}

TEST_F(IdentityLimit, OfLockBytesAppliesToTheGrowthOfARepeatedWait) {
    const Caller app = tenant("app", {.lock_bytes = 5}), other = tenant("other");
    const SessionId session = open(app);
    as(other, acquire("l", open(other)));
    as(app, acquire("l", session, "1"));

    EXPECT_TRUE(is_queued(as(app, acquire("l", session, "1234"))));
    EXPECT_EQ(as(app, acquire("l", session, "12345")), over(What::own_lock_bytes));
    set_limits("app", {.lock_bytes = 1});
    EXPECT_TRUE(is_queued(as(app, acquire("l", session, "1234"))));
}

TEST_F(IdentityLimit, OfLockDelaysCountsAHoldUntilItsDelayHasEnded) {
    const Caller app = tenant("app", {.lock_delays = 1}), other = tenant("other");
    const SessionId expires = open(app, 100), next = open(app, 100);
    as(app, acquire("a", expires));
    EXPECT_EQ(as(app, acquire("b", next)), over(What::own_lock_delays));

    expire(expires);
    driver.restart();

    EXPECT_EQ(as(app, acquire("b", next)), over(What::own_lock_delays));
    EXPECT_EQ(as(app, acquire("a", next)), over(What::own_lock_delays));
    EXPECT_EQ(as(app, AcquireLock{.name = "b", .ttl = 1'000, .lock_delay = 100}),
              over(What::own_lock_delays));
    EXPECT_TRUE(is_granted(as(app, acquire("without delay", open(app)))));
    EXPECT_TRUE(is_granted(as(other, acquire("c", open(other, 100)))));
    as({}, EndLockDelay{"a", driver.machine().lock("a")->lock->delayed_at});
    EXPECT_TRUE(is_granted(as(app, acquire("b", next))));
}

TEST_F(IdentityLimit, OfLockDelaysCountsTheDelaysOfConsulKeys) {
    const Caller app = tenant("app", {.lock_delays = 1}), other = tenant("other");
    const SessionId ends = open_consul(app, 100), next = open_consul(app, 100);
    as(app, consul_lock("a", ends));
    as(app, EndSession{ends});
    driver.restart();

    EXPECT_EQ(as(app, consul_lock("b", next)), over(What::own_lock_delays));
    EXPECT_TRUE(is_granted(as(other, consul_lock("c", open_consul(other, 100)))));
    as({}, driver.machine().ends_of_key_delays().at(0));
    EXPECT_TRUE(is_granted(as(app, consul_lock("b", next))));
}

TEST_F(IdentityLimit, OfSessionsCountsThoseThatAreEndingFromLevel8On) {
    for (const FormatLevel level : {files_level, tenant_level}) {
        start({.ended_per_command = 1}, level);
        const Caller app = tenant("app", {.sessions = 1});
        const SessionId session = open(app);
        for (const char* name : {"a", "b"}) as(app, acquire(name, session));
        ASSERT_EQ(as(app, EndSession{session}), Outcome(SessionEnding{1}));

        EXPECT_EQ(as(app, OpenSession{.ttl = 1'000}) == over(What::own_sessions),
                  level == tenant_level);
    }
}

TEST_F(IdentityLimit, ComesFromAPolicyUnlessTheIdentityHasItsOwn) {
    change(SetPolicy{{.name = "tenants", .allowance = {.locks = 1}}});
    change(SetIdentity{{"app", {"everything", "tenants"}}});
    const Caller app = token_for("app");
    const SessionId session = open(app);
    as(app, acquire("a", session));
    EXPECT_EQ(as(app, acquire("b", session)), over(What::own_locks));

    change(SetIdentity{{"app", {"everything", "tenants"}, {}, {.locks = 2}}});
    EXPECT_TRUE(is_granted(as(app, acquire("b", session))));
}

TEST_F(IdentityLimit, ThatWasLoweredStillAllowsReleases) {
    const Caller app = tenant("app");
    const SessionId session = open(app, 100), consul = open_consul(app, 100);
    for (const char* name : {"a", "b"}) {
        as(app, acquire(name, session));
        as(app, consul_lock(name, consul));
    }
    set_limits("app", {.sessions = 1, .locks = 1, .lock_bytes = 1, .lock_delays = 1});

    as(app, ReleaseLock{.name = "a", .session = session});
    as(app,
       ConsulTransact{{{.verb = ConsulOperation::Verb::unlock, .key = "a", .session = consul}}});
    EXPECT_EQ(usage("app").locks, 2U);
    for (const SessionId id : {session, consul})
        EXPECT_EQ(as(app, EndSession{id}), Outcome(SessionEnded{}));
}

TEST_F(OperatorReserve, IsAboveTheLimitOfSessionsFromLevel8On) {
    for (const FormatLevel level : {files_level, tenant_level}) {
        start({.sessions = 1, .operator_reserve = 1}, level);
        const Caller app = tenant("app");
        open(app);
        const OpenSession another{.ttl = 1'000};

        EXPECT_EQ(as(app, another), over(What::sessions));
        EXPECT_EQ(as(socket, another) == over(What::sessions), level != tenant_level);
        EXPECT_EQ(as(socket, another), over(What::sessions));
    }
}

TEST_F(OperatorReserve, IsAboveTheLimitsOfLocksAndWaiters) {
    start({.locks_held = 1, .waiters = 1, .operator_reserve = 2});
    const Caller app = tenant("app");
    for (int i = 0; i < 2; ++i) as(app, acquire("a", open(app)));
    ASSERT_EQ(as(app, acquire("b", open(app))), over(What::locks));
    ASSERT_EQ(as(app, acquire("a", open(app))), over(What::waiters));

    EXPECT_TRUE(is_queued(as(socket, acquire("a", open(socket)))));
    for (const char* name : {"b", "c"})
        EXPECT_TRUE(is_granted(as(socket, acquire(name, open(socket)))));
    EXPECT_EQ(as(socket, acquire("d", open(socket))), over(What::locks));
}

TEST_F(OperatorReserve, OfLocksIsNotUsedUpByGrantsFromQueues) {
    start({.locks_held = 1, .waiters = 3, .operator_reserve = 1});
    const Caller app = tenant("app");
    const SessionId writer = open(app);
    as(app, acquire("a", writer));
    for (int i = 0; i < 3; ++i) {
        AcquireLock reader = acquire("a", open(app));
        reader.mode = LockMode::shared;
        as(app, reader);
    }
    as(app, EndSession{writer});
    ASSERT_EQ(usage("app").locks, 3U);

    EXPECT_TRUE(is_granted(as(socket, acquire("b", open(socket)))));
    EXPECT_EQ(as(socket, acquire("c", open(socket))), over(What::locks));
}

TEST_F(OperatorReserve, OfConsulLockDelaysIsNotUsedUpByEndingSessions) {
    start({.locks_held = 1, .operator_reserve = 1});
    const Caller app = tenant("app");
    const SessionId ends = open_consul(app, 100), own = open_consul(socket, 100);
    for (const char* key : {"a", "b", "c"}) as(app, consul_lock(key, ends));
    as(app, EndSession{ends});

    EXPECT_EQ(as(app, consul_lock("d", open_consul(app, 100))), over(What::locks));
    EXPECT_TRUE(is_granted(as(socket, consul_lock("d", own))));
    EXPECT_EQ(as(socket, consul_lock("e", own)), over(What::locks));
}

// The random changes of access rarely set a limit that the identity then reaches.
Entry with_small_limits(Entry entry, Prng& prng) {
    auto* change = std::get_if<ChangeAccess>(&entry.command);
    auto* set = change != nullptr ? std::get_if<SetIdentity>(&change->change) : nullptr;
    if (set == nullptr) return entry;
    set->identity.policies = {"everything"};
    set->identity.allowance = {.sessions = prng.below(4),
                               .idempotency_keys = prng.below(2),
                               .waits = prng.below(3),
                               .locks = prng.below(4),
                               .lock_bytes = 12 * prng.below(3),
                               .lock_delays = prng.below(2),
                               .clients = prng.below(2)};
    return entry;
}

TEST(IdentityLimits, HoldUnderRandomCommandsAndRestarts) {
    simulation::Reached reached;
    for (std::uint64_t seed = 1; seed <= 12; ++seed) {
        Limits limits = tight;
        limits.sessions = 8;
        limits.key_bytes = 3 * key_name_bytes_max;
        Driver driver(limits);
        Chance chance(seed, tenant_level);
        Prng prng(seed);
        simulation::LimitModel model(driver.machine(), reached);
        for (int i = 0; i < 1'000; ++i) {
            Entry entry = chance.entry(driver.machine());
            if (driver.machine().globals().level >= tenant_level)
                entry = with_small_limits(std::move(entry), prng);
            const Applied applied = driver.run(entry);
            if (prng.chance(5)) driver.restart();

            ASSERT_NO_THROW(model.check(entry, applied)) << "seed " << seed << ", command " << i;
        }
    }
    for (const std::string limit :
         {"sessions", "waits", "locks", "lock_bytes", "lock_delays", "idempotency_keys", "clients"})
        EXPECT_GT(reached.times("identity at its limit of " + limit), 0U) << limit;
    EXPECT_GT(reached.times("key with a long name stored"), 0U);
}

}  // namespace
}  // namespace gavel::statemachine
