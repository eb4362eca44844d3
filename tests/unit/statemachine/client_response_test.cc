#include "statemachine/client_response.h"

#include <gmock/gmock.h>

#include "statemachine/refounding.h"
#include "tests/unit/statemachine/driver.h"

namespace gavel::statemachine {
namespace {

using testing::Eq;

// Tests the response to the retry of a request that has already been executed.
struct Retry : testing::Test {
    void first(Command requested) {
        command = std::move(requested);
        outcome = driver.outcome(command);
    }
    std::optional<Outcome> superseding() const {
        return superseding_outcome(driver.machine(), command, outcome);
    }

    Driver driver;
    SessionId one = driver.open(), two = driver.open();
    Command command{};
    Outcome outcome{};
};

TEST_F(Retry, OfAnAcquireIsGrantedTheLockForAsLongAsThatIsHeld) {
    first(AcquireLock{.name = "x", .session = one});
    EXPECT_THAT(superseding(), Eq(std::nullopt));

    driver.run(ReleaseLock{.name = "x", .session = one});
    EXPECT_THAT(superseding(), Eq(Outcome{StaleToken{0}}));

    const Token other = driver.lock("x", two);
    EXPECT_THAT(superseding(), Eq(Outcome{StaleToken{other}}));

    driver.run(ReleaseLock{.name = "x", .session = two});
    const Token regranted = driver.lock("x", one);
    EXPECT_THAT(superseding(), Eq(Outcome{StaleToken{regranted}}))
        << "its own, but by another grant";
}

TEST_F(Retry, OfAnAcquireReportsThatItsSessionHasLostTheLock) {
    first(AcquireLock{.name = "x", .session = one});

    driver.run(EndSession{one});

    EXPECT_THAT(superseding(), Eq(Outcome{StaleToken{0}}));
}

TEST_F(Retry, OfAnAcquireReportsAnEndedSessionBeforeTheLockIsReleased) {
    driver = Driver({.ended_per_command = 1});
    one = driver.open();
    driver.lock("a", one);
    first(AcquireLock{.name = "x", .session = one});

    ASSERT_THAT(driver.outcome(EndSession{one}), Eq(Outcome{SessionEnding{1}}));

    ASSERT_TRUE(driver.machine().holder("x", one));
    EXPECT_THAT(superseding(), Eq(Outcome{StaleToken{0}}));
}

TEST_F(Retry, OfAnAcquireThatCreatedItsSessionDoesNotNameIt) {
    first(AcquireLock{.name = "x", .ttl = 1'000});
    const SessionId created = std::get<LockGranted>(outcome).session;
    EXPECT_THAT(superseding(), Eq(std::nullopt));
    driver.run(EndSession{created});
    EXPECT_THAT(superseding(), Eq(Outcome{StaleToken{0}}));

    // The session ended during the wait.
    outcome = SessionNotFound{created};
    const Token token = driver.lock("x", two);
    EXPECT_THAT(superseding(), Eq(Outcome{StaleToken{token}}));
    command = AcquireLock{.name = "x", .session = created};
    EXPECT_THAT(superseding(), Eq(std::nullopt)) << "that one the client has named itself";
}

TEST_F(Retry, OfAnAcquireOfSeveralIsGrantedAllOrNone) {
    first(AcquireLocks{.session = one, .locks = {{"x"}, {"y"}}});
    EXPECT_THAT(superseding(), Eq(std::nullopt));

    driver.run(ReleaseLock{.name = "y", .session = one});

    EXPECT_THAT(superseding(), Eq(Outcome{StaleToken{0}}));
}

// Sessions that were granted the lock together have the same token.
TEST_F(Retry, OfASharedAcquireIsNotGrantedBecauseAnotherSessionHasItsToken) {
    const SessionId writer = driver.open();
    driver.lock("x", writer);
    driver.queue_shared("x", one);
    driver.queue_shared("x", two);
    const Token token = driver.run(ReleaseLock{.name = "x", .session = writer}).revision;
    command = AcquireLock{.name = "x", .session = one, .wait = 1'000, .mode = LockMode::shared};
    outcome = LockGranted{.token = token, .since = driver.now(), .fresh = true};
    ASSERT_THAT(superseding(), Eq(std::nullopt));

    driver.run(ReleaseLock{.name = "x", .session = one});

    EXPECT_TRUE(driver.machine().is_live("x", token));
    EXPECT_THAT(superseding(), Eq(Outcome{StaleToken{token}}));
}

TEST_F(Retry, OfAnEphemeralPutReportsThatItsSessionHasEnded) {
    first(PutKey{.key = "a", .value = "1", .session = one});
    EXPECT_THAT(superseding(), Eq(std::nullopt));

    driver.run(EndSession{one});

    EXPECT_THAT(superseding(), Eq(Outcome{SessionNotFound{one}}));
}

// The transaction may be an election, so the client must not go on believing that it was elected.
TEST_F(Retry, OfATransactionReportsThatASessionOfItsKeysHasEnded) {
    const PutOperation own{.key = "a", .value = "1", .session = one};
    first(Transact{.compares = {{.kind = Compare::Kind::absent, .name = "a"}},
                   .then = {own},
                   .otherwise = {GetOperation{"a"}}});
    EXPECT_THAT(superseding(), Eq(std::nullopt));
    driver.run(EndSession{one});
    EXPECT_THAT(superseding(), Eq(Outcome{SessionNotFound{one}}));

    using Result = Transacted::Result;
    outcome = Transacted{.succeeded = false, .results = {Result{Result::Kind::got, 3}}};
    EXPECT_THAT(superseding(), Eq(std::nullopt)) << "it has put nothing";
}

TEST_F(Retry, KeepsAnOutcomeThatOnlyDescribesThePast) {
    first(PutKey{.key = "a", .value = "1"});
    driver.run(DeleteKey{.key = "a"});
    EXPECT_THAT(superseding(), Eq(std::nullopt));

    driver.lock("x", one);
    first(ReleaseLock{.name = "x", .session = one});
    driver.lock("x", one);
    EXPECT_THAT(superseding(), Eq(std::nullopt));

    first(AcquireLock{.name = "x", .session = two});
    driver.run(ReleaseLock{.name = "x", .session = one});
    EXPECT_THAT(superseding(), Eq(std::nullopt)) << "it was refused";
}

TEST_F(Retry, IsAsOfTheCurrentRevisionIfItReportsAGrant) {
    driver.lock("x", one);
    first(AcquireLock{.name = "x", .session = two, .wait = 1'000});
    const Revision requested = driver.machine().revision();
    driver.run(ReleaseLock{.name = "x", .session = one});
    const Token token = driver.machine().holder("x", two)->token;

    const Applied again{
        .revision = requested, .repeated = true, .outcome = LockGranted{.token = token}};
    EXPECT_GE(client_response(driver.machine(), command, again).as_of, token);
    const Applied refused{.revision = requested, .repeated = true, .outcome = LockHeld{}};
    EXPECT_EQ(client_response(driver.machine(), command, refused).as_of, requested);
}

TEST_F(Retry, ReportsALostGrantAfterADisasterRecovery) {
    first(AcquireLock{.name = "x", .session = one});
    const Refounding fresh = refound(driver.machine(), 2'000'000'000'000,
                                     {.id = 9, .name = "phoenix", .incarnation = 77});
    Machine machine(Limits{}, driver.machine().globals().alpha, {});
    for (const Row& row : fresh.rows) machine.load(row);
    ASSERT_TRUE(machine.finish_load(fresh.globals));

    EXPECT_THAT(superseding_outcome(machine, command, outcome), Eq(Outcome{StaleToken{0}}));
}

}  // namespace
}  // namespace gavel::statemachine
