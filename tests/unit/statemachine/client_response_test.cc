#include "statemachine/client_response.h"

#include <gmock/gmock.h>

#include "statemachine/refounding.h"
#include "tests/unit/statemachine/driver.h"

namespace gavel::statemachine {
namespace {

using testing::Eq;

// What the repeat of a request is told that was executed before.
struct Repeat : testing::Test {
    void first(Command asked) {
        command = std::move(asked);
        outcome = driver.outcome(command);
    }
    std::optional<Outcome> over() const { return over_since(driver.machine(), command, outcome); }

    Driver driver;
    SessionId one = driver.open(), two = driver.open();
    Command command{};
    Outcome outcome{};
};

TEST_F(Repeat, OfAnAcquireIsGrantedTheLockForAsLongAsThatIsHeld) {
    first(AcquireLock{.name = "x", .session = one});
    EXPECT_THAT(over(), Eq(std::nullopt));

    driver.run(ReleaseLock{.name = "x", .session = one});
    EXPECT_THAT(over(), Eq(Outcome{StaleToken{0}}));

    const Token other = driver.lock("x", two);
    EXPECT_THAT(over(), Eq(Outcome{StaleToken{other}}));

    driver.run(ReleaseLock{.name = "x", .session = two});
    const Token anew = driver.lock("x", one);
    EXPECT_THAT(over(), Eq(Outcome{StaleToken{anew}})) << "its own, but by another grant";
}

TEST_F(Repeat, OfAnAcquireIsToldThatItsSessionHasLostTheLock) {
    first(AcquireLock{.name = "x", .session = one});

    driver.run(EndSession{one});

    EXPECT_THAT(over(), Eq(Outcome{StaleToken{0}}));
}

TEST_F(Repeat, OfAnAcquireIsToldThatItsSessionHasEndedThoughTheLockIsNotFreeYet) {
    driver = Driver({.ended_per_command = 1});
    one = driver.open();
    driver.lock("a", one);
    first(AcquireLock{.name = "x", .session = one});

    ASSERT_THAT(driver.outcome(EndSession{one}), Eq(Outcome{SessionEnding{1}}));

    ASSERT_TRUE(driver.machine().holder("x", one));
    EXPECT_THAT(over(), Eq(Outcome{StaleToken{0}}));
}

TEST_F(Repeat, OfAnAcquireThatMadeItsSessionIsToldOfNoOther) {
    first(AcquireLock{.name = "x", .ttl = 1'000});
    const SessionId made = std::get<LockGranted>(outcome).session;
    EXPECT_THAT(over(), Eq(std::nullopt));
    driver.run(EndSession{made});
    EXPECT_THAT(over(), Eq(Outcome{StaleToken{0}}));

    // It ended while it waited.
    outcome = SessionNotFound{made};
    const Token token = driver.lock("x", two);
    EXPECT_THAT(over(), Eq(Outcome{StaleToken{token}}));
    command = AcquireLock{.name = "x", .session = made};
    EXPECT_THAT(over(), Eq(std::nullopt)) << "that one the client has named itself";
}

TEST_F(Repeat, OfAnAcquireOfSeveralIsGrantedAllOrNone) {
    first(AcquireLocks{.session = one, .locks = {{"x"}, {"y"}}});
    EXPECT_THAT(over(), Eq(std::nullopt));

    driver.run(ReleaseLock{.name = "y", .session = one});

    EXPECT_THAT(over(), Eq(Outcome{StaleToken{0}}));
}

// Those who were granted it together have one token.
TEST_F(Repeat, OfASharerIsNotToldThatAnotherOneHoldsTheLock) {
    const SessionId writer = driver.open();
    driver.lock("x", writer);
    driver.queue_shared("x", one);
    driver.queue_shared("x", two);
    const Token token = driver.run(ReleaseLock{.name = "x", .session = writer}).revision;
    command = AcquireLock{.name = "x", .session = one, .wait = 1'000, .mode = LockMode::shared};
    outcome = LockGranted{.token = token, .since = driver.now(), .fresh = true};
    ASSERT_THAT(over(), Eq(std::nullopt));

    driver.run(ReleaseLock{.name = "x", .session = one});

    EXPECT_TRUE(driver.machine().is_live("x", token));
    EXPECT_THAT(over(), Eq(Outcome{StaleToken{token}}));
}

TEST_F(Repeat, OfAnEphemeralPutIsToldThatItsSessionHasEnded) {
    first(PutKey{.key = "a", .value = "1", .session = one});
    EXPECT_THAT(over(), Eq(std::nullopt));

    driver.run(EndSession{one});

    EXPECT_THAT(over(), Eq(Outcome{SessionNotFound{one}}));
}

// An election, perhaps: nobody may go on believing that he was elected.
TEST_F(Repeat, OfATransactionIsToldThatASessionOfItsKeysHasEnded) {
    const PutOperation own{.key = "a", .value = "1", .session = one};
    first(Transact{.compares = {{.kind = Compare::Kind::absent, .name = "a"}},
                   .then = {own},
                   .otherwise = {GetOperation{"a"}}});
    EXPECT_THAT(over(), Eq(std::nullopt));
    driver.run(EndSession{one});
    EXPECT_THAT(over(), Eq(Outcome{SessionNotFound{one}}));

    using Result = Transacted::Result;
    outcome = Transacted{.succeeded = false, .results = {Result{Result::Kind::got, 3}}};
    EXPECT_THAT(over(), Eq(std::nullopt)) << "it has put nothing";
}

TEST_F(Repeat, IsToldWhatWasDoneWhateverBecameOfIt) {
    first(PutKey{.key = "a", .value = "1"});
    driver.run(DeleteKey{.key = "a"});
    EXPECT_THAT(over(), Eq(std::nullopt));

    driver.lock("x", one);
    first(ReleaseLock{.name = "x", .session = one});
    driver.lock("x", one);
    EXPECT_THAT(over(), Eq(std::nullopt));

    first(AcquireLock{.name = "x", .session = two});
    driver.run(ReleaseLock{.name = "x", .session = one});
    EXPECT_THAT(over(), Eq(std::nullopt)) << "it was refused";
}

TEST_F(Repeat, IsAsOfTodayWhereItSaysWhoHoldsALock) {
    driver.lock("x", one);
    first(AcquireLock{.name = "x", .session = two, .wait = 1'000});
    const Revision asked = driver.machine().applied();
    driver.run(ReleaseLock{.name = "x", .session = one});
    const Token token = driver.machine().holder("x", two)->token;

    const Applied again{
        .revision = asked, .repeated = true, .outcome = LockGranted{.token = token}};
    EXPECT_GE(told(driver.machine(), command, again).as_of, token);
    const Applied refused{.revision = asked, .repeated = true, .outcome = LockHeld{}};
    EXPECT_EQ(told(driver.machine(), command, refused).as_of, asked);
}

TEST_F(Repeat, IsToldThatNoGrantOutlivesItsCluster) {
    first(AcquireLock{.name = "x", .session = one});
    const Refounding fresh = refound(driver.machine(), 2'000'000'000'000,
                                     {.id = 9, .name = "phoenix", .incarnation = 77});
    Machine machine(Limits{}, driver.machine().globals().alpha, {});
    for (const Row& row : fresh.rows) machine.load(row);
    ASSERT_TRUE(machine.finish_load(fresh.globals));

    EXPECT_THAT(over_since(machine, command, outcome), Eq(Outcome{StaleToken{0}}));
}

}  // namespace
}  // namespace gavel::statemachine
