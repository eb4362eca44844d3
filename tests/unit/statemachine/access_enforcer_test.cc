#include <gmock/gmock.h>

#include "tests/unit/statemachine/tenants.h"

namespace gavel::statemachine {
namespace {

class LostAccess : public Tenants {
protected:
    bool lives(SessionId session) const { return driver.machine().session(session) != nullptr; }
    void pass(DurationMs duration) {
        clock += duration;
        as({}, NoteTokenUses{});
    }
    void set_issuer(const std::string& audience) {
        change(SetIssuer{{.name = "ci", .issuer = "i", .audience = audience, .token_ttl = 5'000}});
    }
    Caller sign_in(const std::string& identity) {
        const std::string digest(token_digest_bytes, static_cast<char>(++tokens));
        const Outcome outcome =
            as({}, ChangeAccess{SignIn{
                       .id = tokens,
                       .digest = digest,
                       .identity = identity,
                       .origin = {"ci", "job", digest},
                       .issuer_revision = driver.machine().access()->issuers.at("ci")->revision}});
        return {.by = Caller::By::token, .token = std::get<AccessChanged>(outcome).token};
    }
    Caller rotate(const Caller& caller, DurationMs grace) {
        as(caller,
           ChangeAccess{RotateToken{++tokens, std::string(token_digest_bytes, 'd'), grace}});
        return {.by = Caller::By::token, .token = tokens};
    }
    // Returns a session of the caller that waits for the lock "l".
    SessionId queue(const Caller& caller) {
        if (!driver.machine().lock("l")) as(socket, acquire("l", open(socket)));
        const SessionId session = open(caller);
        EXPECT_TRUE(is_queued(as(caller, acquire("l", session))));
        return session;
    }
    bool waits(SessionId session) const { return driver.machine().position("l", session) != 0; }
};

TEST_F(LostAccess, ExpiresOnlyTheSessionsWithoutATtlOfARemovedIdentity) {
    const Caller app = tenant("app"), other = tenant("other");
    const SessionId endless = open_consul(app, 100), timed = open(app);
    const SessionId others = open_consul(other), anonymous = open_consul({});
    const SessionId at_socket = open_consul(socket);
    as(app, consul_lock("leader", endless));

    EXPECT_EQ(change(RemoveIdentity{"app"}), Outcome(AccessChanged{.sessions_ended = 1}));

    EXPECT_FALSE(lives(endless));
    EXPECT_EQ(driver.machine().key("leader")->marks.holder, 0U);
    EXPECT_EQ(driver.machine().ends_of_key_delays().size(), 1U);
    for (const SessionId session : {timed, others, anonymous, at_socket})
        EXPECT_TRUE(lives(session));
}

TEST_F(LostAccess, CountsASessionOnceIfItIsAlsoRevoked) {
    const Caller app = tenant("app");
    open_consul(app);
    open(app);

    EXPECT_EQ(as(socket, ChangeAccess{.change = RemoveIdentity{"app"}, .now = true}),
              Outcome(AccessChanged{.sessions_ended = 2}));
}

TEST_F(LostAccess, KeepsASessionWithoutATtlUntilTheLastCredentialIsGone) {
    change(SetIdentity{{"app", {"everything"}, {"cn:app"}}});
    const Caller first = token_for("app");
    token_for("app", 5'000);
    const SessionId session = open_consul(first);

    change(RemoveToken{first.token});
    pass(5'000);
    EXPECT_TRUE(lives(session));
    token_for("app", 5'000);
    change(SetIdentity{{"app", {"everything"}}});
    pass(4'999);
    EXPECT_TRUE(lives(session));

    pass(1);
    EXPECT_FALSE(lives(session));
}

TEST_F(LostAccess, ExpiresASessionWithoutATtlWithTheLastCertificate) {
    change(SetIdentity{{"app", {"everything"}, {"cn:app"}}});
    const SessionId session = open_consul({.by = Caller::By::certificate, .names = {"cn:app"}});

    change(SetIdentity{{"app", {"everything"}}});

    EXPECT_FALSE(lives(session));
}

TEST_F(LostAccess, BelowLevel8ExpiresASessionWithoutATtlOnlyAtTheUpgrade) {
    start({}, files_level);
    const SessionId orphan = open_consul(tenant("app")), kept = open_consul(tenant("other"));
    change(RemoveIdentity{"app"});
    EXPECT_TRUE(lives(orphan));

    raise_to(tenant_level);

    EXPECT_FALSE(lives(orphan));
    EXPECT_TRUE(lives(kept));
}

TEST_F(LostAccess, OfAnIssuerEndsTheWaitsAndSessionsOfItsTokens) {
    const SessionId others = queue(tenant("other"));
    set_limits("app", {});
    for (const std::string way : {"removal", "change", "expiry"}) {
        set_issuer("gavel");
        const Caller app = sign_in("app");
        const SessionId waiter = queue(app), endless = open_consul(app);
        set_issuer("gavel");
        ASSERT_TRUE(waits(waiter) && lives(endless)) << way;

        if (way == "removal") change(RemoveIssuer{"ci"});
        if (way == "change") set_issuer("another");
        if (way == "expiry") pass(5'000);

        EXPECT_FALSE(waits(waiter)) << way;
        EXPECT_FALSE(lives(endless)) << way;
        EXPECT_TRUE(waits(others)) << way;
    }
}

TEST_F(LostAccess, OfARotatedTokenEndsItsWaitsButNoSession) {
    const Caller first = tenant("app");
    const SessionId of_first = queue(first), endless = open_consul(first);
    const Caller second = rotate(first, 5'000);
    const SessionId of_second = queue(second);
    EXPECT_TRUE(waits(of_first));

    const Caller third = rotate(second, 5'000);
    EXPECT_FALSE(waits(of_first));
    EXPECT_TRUE(waits(of_second));

    const SessionId of_third = queue(third);
    pass(5'000);
    EXPECT_FALSE(waits(of_second));
    EXPECT_TRUE(waits(of_third));
    EXPECT_TRUE(lives(endless));
}

TEST_F(LostAccess, EndsAnAnonymousWaitThatWasRepeatedWithTheLostToken) {
    const Caller app = tenant("app");
    as(socket, acquire("l", open(socket)));
    const SessionId session = open({});
    run({}, acquire("l", session), "once");
    ASSERT_TRUE(run(app, acquire("l", session), "once").repeated);

    change(RemoveToken{app.token});

    EXPECT_FALSE(waits(session));
}

}  // namespace
}  // namespace gavel::statemachine
