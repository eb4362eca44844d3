#include <gmock/gmock.h>

#include "tests/unit/statemachine/tenants.h"

namespace gavel::statemachine {
namespace {

// The identity "app" holds the lock "l", and the identity "next" waits for it.
class Interventions : public Tenants {
protected:
    Interventions() {
        start({}, one_holder_level);
        app = tenant("app");
        holder = open(app, 100);
        token = std::get<LockGranted>(as(app, acquire("l", holder))).token;
        const Caller next = tenant("next");
        waiter = open(next);
        as(next, acquire("l", waiter));
    }

    bool holds(SessionId session) const { return driver.machine().holder("l", session) != nullptr; }
    bool is_dismissed(SessionId session) const {
        const auto found = driver.machine().session(session);
        return found != nullptr && found->dismissed != 0;
    }
    void expect_attribution(const Applied& applied) const {
        const LastRelease& last = driver.machine().lock("l")->lock->last_release.value();
        EXPECT_EQ(std::tie(last.reason, last.author, last.comment, last.identity),
                  std::tuple(ReleaseReason::forced, "ann", "hung", "socket"));
        const auto& event = std::get<LockEvent>(applied.events.at(0).body);
        EXPECT_EQ(std::tie(event.change, event.author, event.comment, event.identity),
                  std::tuple(LockEvent::Change::broken, "ann", "hung", "socket"));
    }

    const Intervention asking{"ann", "hung"};
    const Intervention immediate{"ann", "hung", true};
    Caller app;
    SessionId holder{};
    SessionId waiter{};
    Token token{};
};

TEST_F(Interventions, LeaveTheLockWithItsHolderUntilItReleases) {
    EXPECT_EQ(as(socket, EndSession{holder, asking}), Outcome(LockHeld{.holder = holder}));
    EXPECT_TRUE(holds(holder) && is_dismissed(holder));

    expect_attribution(run(app, ReleaseLock{.name = "l", .session = holder}));

    EXPECT_TRUE(holds(waiter));
}

TEST_F(Interventions, AreRecordedWhenTheHolderClosesItsSession) {
    as(socket, ReleaseLock{"l", {}, {}, true, "hung", "ann", true});

    expect_attribution(run(app, EndSession{holder}));

    EXPECT_TRUE(holds(waiter));
}

TEST_F(Interventions, KeepTheLockDelayOfAHolderThatExpires) {
    as(socket, EndSession{holder, asking});

    expect_attribution(run({}, ExpireSessions{{holder}}));

    EXPECT_EQ(driver.machine().lock("l")->lock->delay, 100);
    EXPECT_FALSE(holds(waiter));
}

TEST_F(Interventions, HandTheLockOnAtOnceOnlyIfTheyAreImmediate) {
    expect_attribution(run(socket, EndSession{holder, immediate}));

    EXPECT_TRUE(holds(waiter));
}

TEST_F(Interventions, EndASessionWithoutLocksAtOnce) {
    EXPECT_EQ(as(socket, EndSession{waiter, asking}), Outcome(SessionEnded{}));
}

TEST_F(Interventions, AreImpliedWhenAnotherIdentityClosesTheSession) {
    as(socket, EndSession{holder});

    EXPECT_TRUE(holds(holder) && is_dismissed(holder));
}

TEST_F(Interventions, FollowTheRemovalOfAnIdentity) {
    const SessionId idle = open(app);

    EXPECT_EQ(as(socket, ChangeAccess{.change = RemoveIdentity{"app"}, .intervention = asking}),
              Outcome(AccessChanged{.sessions_ended = 2}));

    EXPECT_EQ(driver.machine().session(idle), nullptr);
    EXPECT_TRUE(holds(holder) && is_dismissed(holder));
    expect_attribution(run({}, ExpireSessions{{holder}}));
}

TEST_F(Interventions, FollowOnlyANarrowingThatForbidsWhatTheSessionHolds) {
    change(SetPolicy{{"narrow", {{Realm::locks, "l", verb::acquire}}}});
    change(SetIdentity{{"app", {"narrow"}}});
    EXPECT_FALSE(is_dismissed(holder));

    change(SetPolicy{{"narrow", {{Realm::locks, "other", verb::acquire}}}});

    EXPECT_TRUE(holds(holder) && is_dismissed(holder));
}

TEST_F(Interventions, FollowARevokedTokenOnlyOnRequest) {
    change(RemoveToken{token_for("app").token});
    EXPECT_FALSE(is_dismissed(holder));

    as(socket, ChangeAccess{.change = RemoveToken{app.token}, .now = true});

    EXPECT_TRUE(holds(holder) && is_dismissed(holder));
}

TEST_F(Interventions, StopTheKeepAlivesOfARestrictedAnonymousClient) {
    const SessionId session = open({});
    EXPECT_FALSE(driver.machine().denial_of_keep_alive({}, session));

    change(SetIdentity{{"anonymous"}});

    EXPECT_TRUE(driver.machine().denial_of_keep_alive({}, session));
    EXPECT_FALSE(driver.machine().denial_of_keep_alive(app, session)) << "it may be taken over";
}

TEST_F(Interventions, CanEndALockDelayWithoutTouchingTheNextHolder) {
    expire(holder);
    const ReleaseLock end_delay{.name = "l", .token = token, .force = true};

    EXPECT_EQ(as(socket, end_delay), Outcome(LockReleased{token}));
    EXPECT_EQ(as(socket, end_delay), Outcome(NotHolder{waiter}));

    EXPECT_TRUE(holds(waiter));
}

TEST_F(Interventions, InvalidateTheGuardOfAllLocksOfAHold) {
    const auto granted =
        std::get<LockGranted>(as(app, AcquireLocks{.session = holder, .locks = {{"a"}, {"b"}}}));
    const PutKey put{.key = "k", .guard = Guard{"a", granted.token, 0, 2}};
    EXPECT_TRUE(std::holds_alternative<KeyPut>(as(app, put)));

    as(socket, ReleaseLock{.name = "b", .force = true});

    EXPECT_TRUE(std::holds_alternative<StaleToken>(as(app, put)));
}

using EphemeralPut = Interventions;

TEST_F(EphemeralPut, ReplacesAnOrdinaryKeyOnlyWithACondition) {
    const Revision revision = run(app, PutKey{.key = "k"}).revision;
    PutKey put{.key = "k", .session = holder};

    EXPECT_EQ(as(app, put), Outcome(PreconditionFailed{revision}));

    put.precondition = {Precondition::Kind::matches, {revision}};
    EXPECT_TRUE(std::holds_alternative<KeyPut>(as(app, put)));
    EXPECT_TRUE(std::holds_alternative<KeyPut>(as(app, PutKey{.key = "k", .session = holder})));
}

class TokenRenewal : public Tenants {
protected:
    TokenRenewal() {
        start({}, one_holder_level);
        set_limits("app", {.tokens = 1});
        change(SetIssuer{{.name = "ci", .issuer = "i", .audience = "a", .token_ttl = 5'000}});
    }
    bool signs_in(char jwt, bool is_renewal) {
        const std::string digest(token_digest_bytes, jwt);
        const Revision issuer = driver.machine().access()->issuers.at("ci")->revision;
        return std::holds_alternative<AccessChanged>(as(
            {}, ChangeAccess{SignIn{
                    ++tokens, digest, "app", {"ci", "job", digest}, issuer, false, is_renewal}}));
    }
};

TEST_F(TokenRenewal, IsAdmittedAtTheLimitThatRefusesNewClients) {
    EXPECT_TRUE(signs_in('a', false));
    clock += 3'000;

    EXPECT_FALSE(signs_in('b', false));
    EXPECT_TRUE(signs_in('a', false)) << "with the same JWT";
    EXPECT_TRUE(signs_in('c', true)) << "with a new JWT and the old token";
}

TEST_F(TokenRenewal, CannotFillTheTable) {
    for (const char jwt : {'a', 'b', 'c', 'd'}) EXPECT_TRUE(signs_in(jwt, true));

    EXPECT_FALSE(signs_in('e', true));
}

}  // namespace
}  // namespace gavel::statemachine
