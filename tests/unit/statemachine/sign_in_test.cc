// These tests cover issuers, sign-in, token rotation and the limits on tokens.

#include <gmock/gmock.h>

#include "driver.h"
#include "statemachine/access/access_state.h"

namespace gavel::statemachine {
namespace {

class TokenRegistry : public testing::Test {
protected:
    using Reason = AccessRefused::Reason;
    using What = LimitReached::What;
    static constexpr DurationMs token_ttl = 10'000;

    TokenRegistry() {
        driver.run(RaiseLevel{tenant_level, driver.machine().globals().epochs.back().number});
        change(EnableAccess{.is_closed = true});
        change(SetPolicy{{"locks", {{Realm::locks, "", verb::acquire}}}});
        change(SetIdentity{{"app", {"locks"}}});
        change(SetIssuer{issuer});
    }

    const AccessState& access() const { return *driver.machine().access(); }
    IdentityId id_of(const char* name) const { return access().rights_of_name(name)->id(); }
    Outcome as(const Caller& caller, Command command) {
        return driver
            .run(Entry{.stamp = 1,
                       .command = std::move(command),
                       .reading = Reading{1, clock},
                       .caller = caller})
            .outcome;
    }
    Outcome change(AccessChange what, bool now = false) {
        return as({.by = Caller::By::socket}, ChangeAccess{.change = std::move(what), .now = now});
    }
    void pass(DurationMs duration) {
        clock += duration;
        as({}, NoteTokenUses{});
    }

    SignIn request(char jwt, const std::string& identity = "app") {
        return {.id = ++last_id,
                .digest = digest,
                .identity = identity,
                .origin = {"ci", "job", std::string(token_digest_bytes, jwt)},
                .issuer_revision = access().issuers.at("ci")->revision};
    }
    Outcome submit(SignIn sign_in) { return as({}, ChangeAccess{std::move(sign_in)}); }
    Outcome sign_in(char jwt, const std::string& identity = "app") {
        return submit(request(jwt, identity));
    }
    Outcome add_token(const std::string& identity, DurationMs ttl = 0) {
        return change(AddToken{++last_id, digest, identity, "", "the note", ttl});
    }
    Outcome rotate(TokenId presented, DurationMs grace = 1'000) {
        return as(with(presented), ChangeAccess{RotateToken{++last_id, digest, grace}});
    }
    static TokenId token_of(const Outcome& outcome) {
        return std::get<AccessChanged>(outcome).token;
    }
    static Caller with(TokenId token) { return {.by = Caller::By::token, .token = token}; }
    bool is_valid(TokenId token) const { return access().rights_of(with(token)) != nullptr; }
    SessionId open(TokenId token) {
        return std::get<SessionOpened>(as(with(token), OpenSession{.ttl = 1'000})).session;
    }

    const std::string digest = std::string(token_digest_bytes, 'd');
    const Issuer issuer{.name = "ci",
                        .issuer = "https://ci.example",
                        .audience = "gavel",
                        .keys = "old keys",
                        .rules = {{{{"sub", "a"}}, "app"}, {{{"sub", "b"}}, "app"}},
                        .token_ttl = token_ttl};
    Driver driver{Limits{.tokens = 8, .operator_reserve = 2, .issuers = 2}};
    DurationMs clock = 1;
    TokenId last_id = 0;
};

TEST_F(TokenRegistry, IssuesATokenToACallerWithoutRightsUntilTheIssuersTtl) {
    const TokenId token = token_of(sign_in('a'));
    driver.restart();

    EXPECT_EQ(access().rights_of(with(token))->identity().name, "app");
    EXPECT_EQ(access().token(token)->origin, request('a').origin);
    pass(token_ttl - 1);
    EXPECT_TRUE(is_valid(token));
    EXPECT_TRUE(access().has_credentials(id_of("app")));
    pass(1);
    EXPECT_FALSE(is_valid(token));
    EXPECT_FALSE(access().has_credentials(id_of("app")));
    EXPECT_EQ(access().next_expiry, std::nullopt);
}

TEST_F(TokenRegistry, ReturnsTheSameTokenForAJwtWhileMoreThanHalfItsLifetimeIsLeft) {
    change(SetIdentity{{"app", {"locks"}, {}, {.tokens = 3}}});
    const TokenId first = token_of(sign_in('a'));
    pass(token_ttl / 2 - 1);
    EXPECT_EQ(sign_in('a'), Outcome(AccessChanged{.token = first}));
    EXPECT_NE(token_of(sign_in('b')), first);

    pass(1);
    const TokenId second = token_of(sign_in('a'));

    EXPECT_NE(second, first);
    EXPECT_TRUE(is_valid(first));
    EXPECT_EQ(token_of(sign_in('a')), second);
    change(RemoveToken{second});
    EXPECT_THAT(token_of(sign_in('a')), testing::Not(testing::AnyOf(first, second)));
}

TEST_F(TokenRegistry, RefusesASignInThatWasVerifiedAgainstAnOlderIssuer) {
    const SignIn verified = request('a');
    const Outcome changed = AccessRefused{Reason::issuer_changed, "ci"};

    change(SetIssuer{issuer});
    EXPECT_EQ(submit(verified), changed);
    change(RemoveIssuer{"ci"});
    EXPECT_EQ(submit(verified), changed);
}

TEST_F(TokenRegistry, RefusesASignInAsAMissingOrBuiltInIdentityOrWithATakenId) {
    EXPECT_EQ(sign_in('a', "other"), Outcome(AccessRefused{Reason::no_such_identity, "other"}));
    for (const char* name : {"anonymous", "socket"})
        EXPECT_EQ(sign_in('a', name), Outcome(AccessRefused{Reason::built_in, name}));
    SignIn colliding = request('a');
    colliding.id = token_of(add_token("app"));
    EXPECT_EQ(submit(colliding), Outcome(AccessRefused{Reason::token_taken}));
}

TEST_F(TokenRegistry, NeverLetsANameFromAClaimBecomeAnOperator) {
    add_token("app");
    for (const AccessChange& promotion : {AccessChange(SetIdentity{{"app", {"operators"}}}),
                                          AccessChange(SetPolicy{{"team", {}, true}})}) {
        change(SetIdentity{{"admin", {"operators"}, {"cn:admin"}}});
        change(SetPolicy{{"team"}});
        change(SetIdentity{{"app", {"team"}}});
        const TokenId token = token_of(sign_in('a'));

        change(promotion);

        EXPECT_FALSE(is_valid(token));
        EXPECT_EQ(access().token_count(id_of("app")), 1U);
        EXPECT_EQ(sign_in('a'), Outcome(AccessRefused{Reason::operator_from_claim, "app"}));
    }
}

TEST_F(TokenRegistry, DoesNotCountASignInTokenAsAnOperatorsCredential) {
    change(SetIdentity{{"admin", {"operators"}}});
    SignIn named = request('a', "admin");
    named.may_be_operator = true;
    const TokenId signed_in = token_of(submit(named));
    const TokenId stored = token_of(add_token("admin"));

    EXPECT_TRUE(access().rights_of(with(signed_in))->is_operator());
    EXPECT_EQ(change(RemoveToken{stored}), Outcome(AccessRefused{Reason::last_operator}));
    EXPECT_EQ(change(RemoveIssuer{"ci"}), Outcome(AccessChanged{}));
}

TEST_F(TokenRegistry, KeepsIssuedTokensOnlyIfNoRuleIssuerOrAudienceWasTakenAway) {
    const auto keeps_token_after = [this](const std::function<void(Issuer&)>& edit) {
        change(SetIssuer{issuer});
        const TokenId token = token_of(sign_in('a'));
        Issuer edited = issuer;
        edit(edited);
        change(SetIssuer{edited});
        return is_valid(token);
    };
    const ClaimRule added{{{"sub", "c"}}, "app"};

    EXPECT_TRUE(keeps_token_after([](Issuer& it) { it.keys = "new keys"; }));
    EXPECT_TRUE(keeps_token_after([](Issuer& it) { it.token_ttl *= 2; }));
    EXPECT_TRUE(
        keeps_token_after([&](Issuer& it) { it.rules.insert(it.rules.begin() + 1, added); }));
    EXPECT_FALSE(keeps_token_after([](Issuer& it) { it.rules.pop_back(); }));
    EXPECT_FALSE(keeps_token_after([&](Issuer& it) { it.rules[0] = added; }));
    EXPECT_FALSE(keeps_token_after([](Issuer& it) { std::swap(it.rules[0], it.rules[1]); }));
    EXPECT_FALSE(keeps_token_after([](Issuer& it) { it.audience = "other"; }));
    EXPECT_FALSE(keeps_token_after([](Issuer& it) { it.issuer = "other"; }));
}

TEST_F(TokenRegistry, RevokesOnlyTheTokensAndSessionsOfARemovedIssuer) {
    Issuer other = issuer;
    other.name = "other";
    change(SetIssuer{other});
    change(SetIdentity{{"bystander", {"locks"}}});
    SignIn elsewhere = request('a', "bystander");
    elsewhere.origin.issuer = "other";
    elsewhere.issuer_revision = access().issuers.at("other")->revision;
    const TokenId kept = token_of(submit(elsewhere)), revoked = token_of(sign_in('a'));
    const SessionId stays = open(kept), ends = open(revoked);

    EXPECT_EQ(change(RemoveIssuer{"ci"}, true), Outcome(AccessChanged{.sessions_ended = 1}));

    EXPECT_TRUE(is_valid(kept));
    EXPECT_FALSE(is_valid(revoked));
    EXPECT_NE(driver.machine().session(stays), nullptr);
    EXPECT_EQ(driver.machine().session(ends), nullptr);
    EXPECT_EQ(change(RemoveIssuer{"ci"}), Outcome(AccessRefused{Reason::no_such_issuer, "ci"}));
}

TEST_F(TokenRegistry, LetsOnlyOperatorsChangeALimitedNumberOfIssuers) {
    const Caller app = with(token_of(sign_in('a')));
    const Outcome denied = Denied{Denied::Why::not_operator};
    EXPECT_EQ(as(app, ChangeAccess{SetIssuer{issuer}}), denied);
    EXPECT_EQ(as(app, ChangeAccess{RemoveIssuer{"ci"}}), denied);

    EXPECT_EQ(change(SetIssuer{{.name = "second"}}), Outcome(AccessChanged{.created = true}));
    EXPECT_EQ(change(SetIssuer{{.name = "third"}}), Outcome(LimitReached{What::issuers}));
    EXPECT_EQ(change(SetIssuer{issuer}), Outcome(AccessChanged{}));
}

TEST_F(TokenRegistry, CountsAllTokensOfAnIdentityAgainstItsLimit) {
    change(SetPolicy{{.name = "locks", .allowance = {.tokens = 3}}});
    add_token("app");
    const TokenId first = token_of(sign_in('a'));
    sign_in('b');

    EXPECT_EQ(access().token_count(id_of("app")), 3U);
    EXPECT_EQ(sign_in('c'), Outcome(LimitReached{What::own_tokens}));
    EXPECT_EQ(add_token("app"), Outcome(LimitReached{What::own_tokens}));
    EXPECT_EQ(token_of(sign_in('a')), first);
}

TEST_F(TokenRegistry, GivesAnIdentityAQuarterOfTheTableAndOperatorsAReserve) {
    for (const char* name : {"a", "b", "c", "d"}) {
        change(SetIdentity{{name}});
        for (const char jwt : {'1', '2'}) EXPECT_TRUE(is_valid(token_of(sign_in(jwt, name))));
        EXPECT_EQ(sign_in('3', name), Outcome(LimitReached{What::own_tokens}));
    }

    EXPECT_EQ(sign_in('a'), Outcome(LimitReached{What::tokens}));
    for (int i = 0; i < 2; ++i) EXPECT_TRUE(is_valid(token_of(add_token("app"))));
    EXPECT_EQ(add_token("app"), Outcome(LimitReached{What::tokens}));
}

TEST_F(TokenRegistry, RotatesATokenWithoutExtendingItsLifetime) {
    const TokenId old = token_of(add_token("app", 5'000));
    const TokenId next = token_of(rotate(old));
    driver.restart();

    EXPECT_EQ(access().token(next)->note, "the note");
    pass(999);
    EXPECT_TRUE(is_valid(old));
    pass(1);
    EXPECT_FALSE(is_valid(old));
    const TokenId last = token_of(rotate(next, 60'000));
    pass(3'999);
    EXPECT_TRUE(is_valid(next) && is_valid(last));
    pass(1);
    EXPECT_EQ(access().token_count(id_of("app")), 0U);
}

TEST_F(TokenRegistry, ReplacesALostSuccessorWithoutLosingItsLifetimeOrExtendingTheGrace) {
    const TokenId old = token_of(add_token("app"));
    const TokenId lost = token_of(rotate(old));
    pass(500);

    const TokenId next = token_of(rotate(old));

    EXPECT_FALSE(is_valid(lost));
    EXPECT_EQ(access().token(next)->expires_at, 0);
    pass(500);
    EXPECT_FALSE(is_valid(old));
}

TEST_F(TokenRegistry, KeepsAtMostTwoTokensOfAChainAndRotatesAtTheLimit) {
    change(SetIdentity{{"app", {"locks"}, {}, {.tokens = 2}}});
    const TokenId unrelated = token_of(add_token("app"));
    TokenId current = token_of(add_token("app"));

    for (int i = 0; i < 4; ++i) {
        const TokenId previous = std::exchange(current, token_of(rotate(current)));
        EXPECT_TRUE(is_valid(previous) && is_valid(current) && is_valid(unrelated));
        EXPECT_EQ(access().token_count(id_of("app")), 3U);
    }
}

TEST_F(TokenRegistry, RevokesARotatedTokenAndItsWaitAtOnceWithoutAGrace) {
    const TokenId old = token_of(add_token("app"));
    for (int i = 0; i < 2; ++i)
        as(with(old), AcquireLock{.name = "l", .session = open(old), .wait = 1'000});
    ASSERT_EQ(driver.machine().queue_length("l"), 1U);

    EXPECT_TRUE(is_valid(token_of(rotate(old, 0))));

    EXPECT_FALSE(is_valid(old));
    EXPECT_EQ(driver.machine().queue_length("l"), 0U);
}

TEST_F(TokenRegistry, RevokesBothHalvesOfARotationFromLevel9On) {
    for (const bool is_level_9 : {false, true}) {
        if (is_level_9)
            as({}, RaiseLevel{one_holder_level, driver.machine().globals().epochs.back().number});
        const TokenId unrelated = token_of(add_token("app"));
        const TokenId old = token_of(add_token("app"));
        const TokenId next = token_of(rotate(old));

        EXPECT_EQ(token_of(change(RemoveToken{old})), is_level_9 ? next : 0);

        EXPECT_EQ(is_valid(next), !is_level_9);
        EXPECT_TRUE(is_valid(unrelated));
    }
}

TEST_F(TokenRegistry, DoesNotReplaceASuccessorThatHasBeenUsed) {
    as({}, RaiseLevel{one_holder_level, driver.machine().globals().epochs.back().number});
    const TokenId old = token_of(add_token("app"));
    rotate(old);
    const TokenId next = token_of(rotate(old));
    as({}, NoteTokenUses{{next}});

    EXPECT_EQ(rotate(old), Outcome(AccessRefused{Reason::not_rotatable}));
    EXPECT_TRUE(is_valid(next));
}

TEST_F(TokenRegistry, RotatesTheLastOperatorsToken) {
    change(SetIdentity{{"admin", {"operators"}}});
    const TokenId next = token_of(rotate(token_of(add_token("admin"))));

    EXPECT_EQ(change(RemoveToken{next}), Outcome(AccessRefused{Reason::last_operator}));
}

TEST_F(TokenRegistry, RotatesOnlyAnOrdinaryToken) {
    const Outcome refused = AccessRefused{Reason::not_rotatable};
    const TokenId invitation = token_of(change(AddToken{++last_id, digest, "", "n4"}));
    change(AddToken{0, digest, "app"});

    for (const TokenId token : {token_of(sign_in('a')), invitation, TokenId{0}})
        EXPECT_EQ(rotate(token), refused);
    EXPECT_EQ(change(RotateToken{++last_id, digest}), refused);
    EXPECT_EQ(as({}, ChangeAccess{RotateToken{++last_id, digest}}), refused);
    EXPECT_EQ(rotate(999), Outcome(Denied{Denied::Why::unproved}));
}

TEST_F(TokenRegistry, CountsACertificateAndTheBuiltInIdentitiesAsCredentials) {
    EXPECT_TRUE(access().has_credentials(anonymous_id) && access().has_credentials(socket_id));
    const IdentityId app = id_of("app");
    EXPECT_FALSE(access().has_credentials(app));
    change(SetIdentity{{"app", {}, {"cn:app"}}});
    EXPECT_TRUE(access().has_credentials(app));
    change(RemoveIdentity{"app"});
    EXPECT_FALSE(access().has_credentials(app));
}

Rights rights_with_policies(Identity identity, const std::vector<Policy>& policies) {
    std::vector<Ptr<Policy>> shared;
    shared.reserve(policies.size());
    for (const Policy& policy : policies) shared.push_back(std::make_shared<const Policy>(policy));
    return {std::make_shared<const Identity>(std::move(identity)), std::move(shared)};
}

TEST(Rights, TakeEachLimitFromTheIdentityOrElseTheHighestOfItsPolicies) {
    const Rights rights = rights_with_policies(
        {.allowance = {.sessions = 1, .tokens = 9}},
        {{.allowance = {.sessions = 5, .rate = 3, .locks = 7}},
         {},
         {.allowance = {.rate = 4, .locks = 2, .tokens = 1, .registrations = 6}}});

    EXPECT_EQ(rights.allowance(),
              (Allowance{.sessions = 1, .rate = 4, .locks = 7, .tokens = 9, .registrations = 6}));
}

TEST(Rights, ExpandTheIdentityOnlyInTemplates) {
    const Rights rights = rights_with_policies(
        {.name = "pay"}, {{.rules = {{Realm::config, "apps/${identity}/", verb::read, true},
                                     {Realm::locks, "${identity}/${identity}", verb::read, true},
                                     {Realm::config, "old/${identity}", verb::write}}}});

    EXPECT_TRUE(rights.allows(Realm::config, verb::read, "apps/pay/key"));
    EXPECT_FALSE(rights.allows(Realm::config, verb::read, "apps/payments/key"));
    EXPECT_FALSE(rights.allows(Realm::config, verb::read, "apps/${identity}/key"));
    EXPECT_TRUE(rights.allows(Realm::locks, verb::read, "pay/pay"));
    EXPECT_TRUE(rights.allows(Realm::config, verb::write, "old/${identity}"));
    EXPECT_FALSE(rights.allows(Realm::config, verb::write, "old/pay"));
    EXPECT_EQ(rights.scope(Realm::config, verb::read, ""),
              (std::vector<NameRange>{{"apps/pay/", true}}));
}

}  // namespace
}  // namespace gavel::statemachine
