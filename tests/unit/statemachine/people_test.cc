// These tests cover the identities that an issuer's grants create, and revoking one's own tokens.

#include <gmock/gmock.h>

#include "driver.h"
#include "statemachine/access/access_state.h"

namespace gavel::statemachine {
namespace {

using testing::ElementsAre;

class People : public testing::Test {
protected:
    using Reason = AccessRefused::Reason;
    using What = LimitReached::What;
    using Grants = std::vector<std::uint64_t>;
    static constexpr DurationMs token_ttl = 10'000;
    static constexpr DurationMs idle_time = 50'000;

    People() {
        driver.run(RaiseLevel{people_level, driver.machine().globals().epochs.back().number});
        change(EnableAccess{.is_closed = true});
        change(SetPolicy{{"a", {{Realm::locks, "a", verb::acquire}}}});
        change(SetPolicy{{"b", {{Realm::locks, "b", verb::acquire}}}});
        change(SetIdentity{{"app", {"a"}}});
        change(SetIssuer{issuer});
    }

    const AccessState& access() const { return *driver.machine().access(); }
    Identity identity(const std::string& name) const { return *access().identities.at(name); }
    Outcome as(const Caller& caller, Command command) {
        return driver
            .run(Entry{.stamp = 1,
                       .command = std::move(command),
                       .reading = Reading{1, clock},
                       .caller = caller})
            .outcome;
    }
    Outcome change(AccessChange what) {
        return as({.by = Caller::By::socket}, ChangeAccess{std::move(what)});
    }
    void pass(DurationMs duration) {
        clock += duration;
        as({}, NoteTokenUses{});
    }

    SignIn request(const std::string& who, Grants grants, TimeMs issued_at = 0) {
        ++last_id;
        return {.id = last_id,
                .digest = digest,
                .identity = "sso:" + who,
                .origin = {"sso", who, std::string(token_digest_bytes, static_cast<char>(last_id))},
                .issuer_revision = access().issuers.at("sso")->revision,
                .grants = std::move(grants),
                .issued_at = issued_at};
    }
    Outcome submit(SignIn sign_in) { return as({}, ChangeAccess{std::move(sign_in)}); }
    static Caller holder_of(const Outcome& outcome) {
        return {.by = Caller::By::token, .token = std::get<AccessChanged>(outcome).token};
    }
    Caller sign_in(const std::string& who, Grants grants, TimeMs issued_at = 0) {
        return holder_of(submit(request(who, std::move(grants), issued_at)));
    }
    Caller add_token(const std::string& name) {
        return holder_of(change(AddToken{++last_id, digest, name}));
    }
    bool is_valid(const Caller& caller) const { return access().rights_of(caller) != nullptr; }
    SessionId hold(const Caller& caller, const std::string& lock) {
        return std::get<LockGranted>(as(caller, AcquireLock{.name = lock, .ttl = 1'000})).session;
    }
    bool is_dismissed(SessionId id) const { return driver.machine().session(id)->dismissed != 0; }
    static Outcome refused(Reason reason, const std::string& name = {}) {
        return AccessRefused{reason, name};
    }

    const std::string digest = std::string(token_digest_bytes, 'd');
    Issuer issuer{
        .name = "sso",
        .issuer = "https://sso.example",
        .audience = "gavel",
        .token_ttl = token_ttl,
        .grants = {
            {{{"groups", "a"}}, "a"}, {{{"groups", "b"}}, "b"}, {{{"groups", "also-a"}}, "a"}}};
    Driver driver{
        Limits{.identities = 3, .people = 2, .tokens_per_person = 3, .idle_person_ms = idle_time}};
    DurationMs clock = 1;
    TokenId last_id = 0;
};

TEST_F(People, GetThePoliciesOfAllTheirGrantsAndKeepThemAcrossARestart) {
    const Caller ann = sign_in("ann", {0, 1, 2});
    driver.restart();

    EXPECT_EQ(access().rights_of(ann)->identity().name, "sso:ann");
    EXPECT_THAT(identity("sso:ann").policies, ElementsAre("a", "b"));
}

TEST_F(People, ShareOneTokenForAJwtUntilItsGrantsChange) {
    SignIn again = request("ann", {0});
    const Caller first = holder_of(submit(again));
    again.id = ++last_id;
    EXPECT_EQ(holder_of(submit(again)), first);

    again.grants = {0, 1};
    EXPECT_NE(holder_of(submit(again)), first);
    EXPECT_THAT(identity("sso:ann").policies, ElementsAre("a", "b"));
}

TEST_F(People, LoseTheirTokensAndSessionsToANewerJwtWithoutGrants) {
    const Caller ann = sign_in("ann", {0}, 20);
    const SessionId session = hold(ann, "a");
    const auto withdraw = [this](TimeMs issued_at) {
        const SignIn jwt = request("ann", {});
        as({}, ChangeAccess{WithdrawPerson{jwt.origin, jwt.issuer_revision, issued_at}});
    };
    withdraw(10);
    EXPECT_TRUE(is_valid(ann));

    withdraw(30);
    issuer.grants.pop_back();
    change(SetIssuer{issuer});
    driver.restart();

    EXPECT_FALSE(is_valid(ann));
    EXPECT_TRUE(is_dismissed(session));
    EXPECT_EQ(submit(request("ann", {0}, 20)), refused(Reason::outdated_jwt, "sso:ann"));
    EXPECT_TRUE(is_valid(sign_in("ann", {0}, 40)));
}

TEST_F(People, CannotTakeTheNameOfAnIdentityOrOfAnotherSubject) {
    sign_in("ann", {0});
    for (const char* name : {"app", "sso:ann"}) {
        SignIn other = request("bob", {0});
        other.identity = name;
        EXPECT_EQ(submit(other), refused(Reason::name_taken, name));
    }
}

TEST_F(People, GetNothingByHandOrByARule) {
    sign_in("ann", {0});
    const Outcome is_person = refused(Reason::is_person, "sso:ann");

    EXPECT_EQ(change(SetIdentity{{"sso:ann", {"b"}}}), is_person);
    EXPECT_EQ(change(AddToken{99, digest, "sso:ann"}), is_person);
    EXPECT_EQ(submit(request("ann", {})), is_person);
}

TEST_F(People, LoseTheLocksOfAGroupThatANewerJwtLacks) {
    const Caller ann = sign_in("ann", {0, 1}, 1);
    const SessionId kept = hold(ann, "a");
    const SessionId lost = hold(ann, "b");

    sign_in("ann", {0}, 2);

    EXPECT_FALSE(is_dismissed(kept));
    EXPECT_TRUE(is_dismissed(lost));
    EXPECT_EQ(submit(request("ann", {0, 1}, 1)), refused(Reason::outdated_jwt, "sso:ann"));
    EXPECT_TRUE(is_valid(sign_in("ann", {0}, 1)));
}

TEST_F(People, GetNoGroupFromAJwtOlderThanOneThatChangedNothing) {
    sign_in("ann", {0}, 10);
    const Revision revision = identity("sso:ann").revision;
    sign_in("ann", {0}, 50);
    sign_in("ann", {0}, 20);

    EXPECT_EQ(submit(request("ann", {0, 1}, 30)), refused(Reason::outdated_jwt, "sso:ann"));
    EXPECT_THAT(identity("sso:ann").policies, ElementsAre("a"));
    EXPECT_EQ(identity("sso:ann").revision, revision);
}

TEST_F(People, LoseOnlyWhatARemovedGrantGaveThem) {
    const Caller ann = sign_in("ann", {0, 1});
    const Caller bob = sign_in("bob", {2});
    const SessionId lost = hold(ann, "a");
    const SessionId kept = hold(ann, "b");

    issuer.grants.erase(issuer.grants.begin());
    change(SetIssuer{issuer});

    EXPECT_THAT(identity("sso:ann").policies, ElementsAre("b"));
    EXPECT_TRUE(is_dismissed(lost));
    EXPECT_FALSE(is_dismissed(kept));
    EXPECT_TRUE(is_valid(bob));

    issuer.grants.pop_back();
    change(SetIssuer{issuer});
    EXPECT_FALSE(is_valid(bob));
    EXPECT_FALSE(access().identities.contains("sso:bob"));
}

TEST_F(People, AreRemovedWithTheirIssuerOrItsNameClaim) {
    issuer.name_claim = "email";
    for (const AccessChange& what : {AccessChange(SetIssuer{issuer}), {RemoveIssuer{"sso"}}}) {
        const Caller ann = sign_in("ann", {0});
        const SessionId session = std::get<SessionOpened>(as(ann, OpenSession{.ttl = 9})).session;
        change(what);

        EXPECT_EQ(access().people, 0U);
        EXPECT_FALSE(is_valid(ann));
        EXPECT_EQ(driver.machine().session(session), nullptr);
    }
}

TEST_F(People, NeedTheGrantedPoliciesToExist) {
    EXPECT_EQ(change(RemovePolicy{"b"}), refused(Reason::policy_granted, "sso"));
    issuer.grants.push_back({.policy = "c"});
    EXPECT_EQ(change(SetIssuer{issuer}), refused(Reason::no_such_policy, "c"));
}

TEST_F(People, HaveNoMorePoliciesThanAnIdentityCan) {
    Grants all;
    issuer.grants.clear();
    while (all.size() <= listed_per_identity_max) {
        issuer.grants.push_back({.policy = 'p' + std::to_string(all.size())});
        change(SetPolicy{{issuer.grants.back().policy}});
        all.push_back(all.size());
    }
    change(SetIssuer{issuer});

    EXPECT_EQ(submit(request("ann", all)), refused(Reason::too_many_policies, "sso:ann"));
    all.pop_back();
    EXPECT_TRUE(is_valid(sign_in("ann", all)));
}

TEST_F(People, KeepTheirIdentityWhileIdleAndAreThenRemovedWithTheirSessions) {
    const SessionId session = hold(sign_in("ann", {0}), "a");
    const Identity first = identity("sso:ann");
    pass(token_ttl);
    pass(idle_time - 1);
    sign_in("ann", {0});
    EXPECT_EQ(identity("sso:ann").id, first.id);
    EXPECT_EQ(identity("sso:ann").revision, first.revision);
    EXPECT_FALSE(is_dismissed(session));

    pass(token_ttl);
    driver.restart();
    ASSERT_TRUE(access().next_expiry);
    pass(idle_time);
    EXPECT_EQ(access().people, 0U);
    EXPECT_TRUE(is_dismissed(session));
    EXPECT_EQ(access().next_expiry, std::nullopt);
}

TEST_F(People, ReplaceOnlyAnIdlePersonInAFullTableAndLeaveRoomForIdentities) {
    const Caller ann = sign_in("ann", {0});
    const SessionId session = hold(ann, "a");
    sign_in("bob", {0});
    EXPECT_EQ(submit(request("eve", {0})), Outcome(LimitReached{What::identities}));
    EXPECT_EQ(change(SetIdentity{{"other", {"a"}}}), Outcome(AccessChanged{.created = true}));

    change(RemoveToken{ann.token});
    EXPECT_TRUE(is_valid(sign_in("eve", {0})));
    EXPECT_FALSE(access().identities.contains("sso:ann"));
    EXPECT_TRUE(is_dismissed(session));
}

TEST_F(People, HaveTheLimitsOfTheirPoliciesAndFewTokensByDefault) {
    change(SetPolicy{{.name = "b",
                      .rules = {{Realm::locks, "b", verb::acquire}},
                      .allowance = {.sessions = 1, .tokens = 1}}});
    const Caller ann = sign_in("ann", {1});
    hold(ann, "b");
    EXPECT_EQ(as(ann, OpenSession{.ttl = 9}), Outcome(LimitReached{What::own_sessions}));
    EXPECT_EQ(submit(request("ann", {1})), Outcome(LimitReached{What::own_tokens}));

    for (int count = 0; count < 3; ++count) sign_in("bob", {0});
    EXPECT_EQ(submit(request("bob", {0})), Outcome(LimitReached{What::own_tokens}));
}

TEST_F(People, AndOtherCallersRevokeOnlyTheirOwnTokens) {
    const auto revokes = [this](const Caller& caller, const Caller& holder) {
        const Outcome outcome = as(caller, ChangeAccess{RemoveOwnToken{holder.token}});
        EXPECT_EQ(outcome == refused(Reason::no_such_token), is_valid(holder));
        return !is_valid(holder);
    };
    const auto workload = [this](const std::string& subject) {
        SignIn by_rule = request(subject, {});
        by_rule.identity = "app";
        return holder_of(submit(by_rule));
    };
    const Caller ann = sign_in("ann", {0}), app = add_token("app");
    const Caller job = workload("job"), other_job = workload("other");

    EXPECT_FALSE(revokes({}, app));
    EXPECT_FALSE(revokes(ann, app));
    EXPECT_FALSE(revokes(app, ann));
    EXPECT_FALSE(revokes(job, app));
    EXPECT_FALSE(revokes(job, other_job));
    EXPECT_TRUE(revokes(job, workload("job")));
    EXPECT_TRUE(revokes(app, other_job));
    EXPECT_TRUE(revokes(ann, ann));
}

}  // namespace
}  // namespace gavel::statemachine
