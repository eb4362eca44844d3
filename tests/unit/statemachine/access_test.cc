#include <gmock/gmock.h>

#include "driver.h"
#include "statemachine/access/access_state.h"

namespace gavel::statemachine {
namespace {

class Access : public testing::Test {
protected:
    using Why = Denied::Why;
    using Reason = AccessRefused::Reason;

    Access() {
        driver.run(RaiseLevel{access_level, driver.machine().globals().epochs.back().number});
    }

    Applied run(const Caller& caller, Command command, const char* key = nullptr) {
        Entry entry{.stamp = 1,
                    .command = std::move(command),
                    .reading = Reading{1, clock},
                    .caller = caller};
        if (key != nullptr) entry.idempotency = IdempotencyKey{key, 1};
        return driver.run(entry);
    }
    Outcome as(const Caller& caller, Command command) {
        return run(caller, std::move(command)).outcome;
    }
    Outcome change(AccessChange what, bool now = false) {
        return as(socket, ChangeAccess{.change = std::move(what), .now = now});
    }
    Caller token_for(const std::string& identity, DurationMs ttl = 0) {
        change(AddToken{++tokens, std::string(token_digest_bytes, 'd'), identity, "", "", ttl});
        return {.by = Caller::By::token, .token = tokens};
    }
    // Creates an identity and a policy with the same name, and returns a caller with a new token.
    Caller add_identity(const std::string& name, std::vector<Rule> rules,
                        Allowance allowance = {}) {
        change(EnableAccess{});
        change(SetPolicy{{name, std::move(rules)}});
        change(SetIdentity{{name, {name}, {}, allowance}});
        return token_for(name);
    }
    SessionId open(const Caller& caller) {
        return std::get<SessionOpened>(as(caller, OpenSession{.ttl = 1'000})).session;
    }
    static Command acquire(SessionId session) {
        return AcquireLock{.name = "l", .session = session, .wait = 1'000};
    }
    SessionId holder() const { return driver.machine().lock("l")->holders.at(0)->session; }
    static bool is_denied(const Outcome& outcome) {
        return std::holds_alternative<Denied>(outcome);
    }

    const Caller socket{.by = Caller::By::socket};
    const std::vector<Rule> all_locks{{Realm::locks, "", verb::acquire}};
    Driver driver;
    DurationMs clock = 1;
    TokenId tokens = 0;
};

TEST_F(Access, AuthorisesEachCommandByItsRules) {
    const auto keys = [](const char* name, Verbs verbs) {
        return Rule{Realm::config, name, verbs};
    };
    const auto locks = [](const char* name, Verbs verbs) {
        return Rule{Realm::locks, name, verbs};
    };
    const Verbs read_write = verb::read | verb::write;
    const PutKey if_new{.key = "app/a", .precondition = {Precondition::Kind::absent}};
    const PutKey guarded{.key = "app/a", .guard = Guard{"l", 1}};
    const Transact compares{.compares = {{Compare::Kind::exists, "other"}}};
    const Transact branches{.then = {PutOperation{.key = "app/a"}},
                            .otherwise = {PutOperation{.key = "other"}}};
    const RollBack back{.target = "app/", .is_prefix = true, .to = 1};
    const AcquireLocks both{.locks = {{"a/1"}, {"b"}}, .ttl = 1'000};
    struct Case {
        std::vector<Rule> rules;
        Command command;
        bool is_allowed;
    };
    const std::vector<Case> table{
        {{}, PutKey{.key = "app/a"}, false},
        {{keys("app/", verb::write)}, PutKey{.key = "app/a"}, true},
        {{keys("app/", verb::write)}, PutKey{.key = "app"}, false},
        {{keys("app/", verb::write)}, PutKey{.key = "apple/a"}, false},
        {{keys("app", verb::write)}, PutKey{.key = "app"}, true},
        {{keys("app", verb::write)}, PutKey{.key = "app/a"}, false},
        {{keys("", verb::write)}, DeleteKey{.key = "any"}, true},
        {{keys("", verb::read)}, DeleteKey{.key = "any"}, false},
        {{locks("", verb::acquire)}, PutKey{.key = "a"}, false},
        {{keys("app/", verb::write)}, if_new, false},
        {{keys("app/", read_write)}, if_new, true},
        {{keys("app/", verb::write)}, guarded, false},
        {{keys("app/", verb::write), locks("l", verb::read)}, guarded, true},
        {{keys("app/", verb::write)}, DeletePrefix{.key = "app"}, false},
        {{keys("app/", verb::write)}, DeletePrefix{.key = "app/a"}, true},
        {{keys("app/", verb::write), keys("app", verb::write)}, DeletePrefix{.key = "app"}, true},
        {{keys("", verb::write)}, compares, false},
        {{keys("other", verb::read)}, compares, true},
        {{keys("app/", verb::write)}, branches, false},
        {{keys("app/", verb::write), keys("other", verb::write)}, branches, true},
        {{keys("app/", verb::write)}, back, false},
        {{keys("app/a/", read_write)}, back, false},
        {{keys("app/", read_write)}, back, true},
        {{keys("", read_write)}, SetQuota{.prefix = "app/"}, false},
        {{keys("app/", verb::quota)}, SetQuota{.prefix = "app/"}, true},
        {{keys("app/", verb::quota)}, SetQuota{.prefix = "app"}, false},
        {{keys("app/", verb::schema)}, SetSchema{.prefix = "app/a/"}, true},
        {{keys("app/", verb::quota)}, SetSchema{.prefix = "app/"}, false},
        {{keys("", verb::read)}, OpenSession{.ttl = 1'000}, false},
        {{locks("l", verb::acquire)}, OpenSession{.ttl = 1'000}, true},
        {{locks("a/", verb::acquire)}, both, false},
        {{locks("a/", verb::acquire), locks("b", verb::acquire)}, both, true},
        {{locks("", verb::acquire)}, ReleaseLock{.name = "l", .force = true}, false},
        {{locks("l", verb::break_lock)}, ReleaseLock{.name = "l", .force = true}, true},
        {{{Realm::members, "", verb::read}}, ChangeMembers{1, {SetRole{1}}}, false},
        {{{Realm::members, "", verb::write}}, ChangeMembers{1, {SetRole{1}}}, true},
        {{keys("", verbs_of(Realm::config))}, ErasePast{"a"}, false},
        {{{Realm::members, "", verb::write}}, ChangeAccess{RemovePolicy{"x"}}, false}};

    for (std::size_t row = 0; row < table.size(); ++row) {
        const Case& one = table[row];
        const Caller caller = add_identity("app", one.rules);
        EXPECT_EQ(!driver.machine().denial(caller, one.command), one.is_allowed) << "row " << row;
        EXPECT_FALSE(driver.machine().denial(socket, one.command)) << "row " << row;
    }
}

TEST_F(Access, RequiresTheHistoryVerbForARollbackConditionFromLevel7On) {
    const Caller writer = add_identity("writer", {{Realm::config, "", verb::read | verb::write}});
    const Caller historian =
        add_identity("historian", {{Realm::config, "", verbs_of(Realm::config)}});
    const Revision old = driver.machine().revision();
    for (const char* value : {"one", "two"}) as(socket, PutKey{.key = "k", .value = value});
    as(socket, ErasePast{"k"});
    const RollBack back{.target = "a", .to = driver.machine().revision(), .if_as_at = old};

    for (const FormatLevel level : {consul_level, files_level}) {
        driver.run(RaiseLevel{level, driver.machine().globals().epochs.back().number});

        EXPECT_EQ(is_denied(as(writer, back)), level == files_level);
        EXPECT_FALSE(is_denied(as(historian, back)));
    }
}

TEST_F(Access, RequiresTheHistoryVerbForEveryRollbackFromLevel9On) {
    const Caller writer = add_identity("writer", {{Realm::config, "", verb::read | verb::write}});
    for (const FormatLevel level : {tenant_level, one_holder_level}) {
        driver.run(RaiseLevel{level, driver.machine().globals().epochs.back().number});
        const RollBack back{.target = "a", .to = driver.machine().revision()};

        EXPECT_EQ(is_denied(as(writer, back)), level == one_holder_level);
    }
}

TEST_F(Access, ReadsFromTheRevisionOfTheGrantWhateverElseChanges) {
    driver.run(RaiseLevel{one_holder_level, driver.machine().globals().epochs.back().number});
    const auto set = [&](AccessChange what) {
        change(std::move(what));
        return driver.machine().revision();
    };
    const auto readable_from = [&](const char* key) {
        return driver.machine().access()->rights_of_name("app")->readable_from(key, false);
    };
    const Rule a{Realm::config, "a/", verb::read};
    const Rule all{Realm::config, "", verb::read};
    change(EnableAccess{});
    set(SetPolicy{{"p", {a}}});
    set(SetPolicy{{"q", {{Realm::config, "q", verb::read}}}});
    const Revision created = set(SetIdentity{{"app", {"p"}}});
    const Revision assigned = set(SetIdentity{{"app", {"q", "p"}}});
    EXPECT_EQ(readable_from("q"), assigned);

    const Revision widened = set(SetPolicy{{"p", {all, a}}});
    set(SetPolicy{{"p", {a, all}}});
    EXPECT_EQ(readable_from("a/1"), created);
    EXPECT_EQ(readable_from("b"), widened);

    set(SetPolicy{{"p"}});
    const Revision restored = set(SetPolicy{{"p", {a}}});
    EXPECT_EQ(readable_from("a/1"), restored);
    set(SetPolicy{{"p", {{Realm::config, "a/", verb::read | verb::history}}}});
    EXPECT_EQ(readable_from("a/1"), 0U);
}

TEST(Rights, OfATemplateShareThePolicyAndEqualThoseOfItsExpansion) {
    using Kind = Permission::Kind;
    const auto identity = std::make_shared<const Identity>(Identity{.name = "ab"});
    for (const char* name : {"${identity}", "a/${identity}/", "${identity}${identity}/b"}) {
        const auto policy =
            std::make_shared<const Policy>(Policy{"p", {{Realm::config, name, verb::read, true}}});
        const Rights shared(identity, {policy});
        const Rule expanded = shared.expand(policy->rules[0]);
        const Rights literal(identity, {std::make_shared<const Policy>(Policy{"p", {expanded}})});

        EXPECT_EQ(shared.grant_of({Kind::name, Realm::config, verb::read, expanded.name})->policy,
                  policy.get());
        for (const char* text : {"", "a", "ab", "abc", "a/", "a/a", "a/ab", "a/ab/", "a/ab/c",
                                 "a/ac/", "abab/", "abab/b", "abab/bc", name}) {
            for (const Kind kind : {Kind::name, Kind::prefix, Kind::some}) {
                const Permission need{kind, Realm::config, verb::read, text};
                EXPECT_EQ(shared.allows(need), literal.allows(need)) << name << ' ' << text;
            }
            EXPECT_EQ(shared.scope(Realm::config, verb::read, text),
                      literal.scope(Realm::config, verb::read, text));
        }
    }
}

TEST_F(Access, IsEnabledOnlyAtTheSocketAndHasNoRowsBefore) {
    EXPECT_EQ(as({}, ChangeAccess{EnableAccess{}}), Outcome(Denied{Why::not_at_socket}));
    EXPECT_EQ(change(SetPolicy{{"p"}}), Outcome(AccessRefused{Reason::off}));
    for (const Row& row : driver.machine().rows()) EXPECT_NE(row.key.table, Table::access);

    change(EnableAccess{});

    EXPECT_FALSE(is_denied(as({}, PutKey{.key = "k"})));
    EXPECT_EQ(as({}, ChangeAccess{SetPolicy{{"p"}}}), Outcome(Denied{Why::not_operator}));
}

TEST_F(Access, CancelsAnonymousWaitsWhenEnabledClosed) {
    for (int i = 0; i < 2; ++i) as({}, acquire(open({})));

    change(EnableAccess{.is_closed = true});

    EXPECT_THAT(driver.machine().waiters(), testing::IsEmpty());
}

TEST_F(Access, SkipsARevokedWaiterAndKeepsTheHolder) {
    const Caller first = add_identity("first", all_locks),
                 second = add_identity("second", all_locks),
                 third = add_identity("third", all_locks);
    const SessionId holds = open(first), loses = open(second), stays = open(third);
    as(first, acquire(holds));
    as(second, acquire(loses));
    as(third, acquire(stays));

    change(RemoveToken{second.token});
    change(SetPolicy{{"first"}});

    EXPECT_EQ(holder(), holds);
    EXPECT_EQ(driver.machine().position("l", stays), 1U);
    EXPECT_FALSE(is_denied(as(first, ReleaseLock{.name = "l", .session = holds})));
    EXPECT_EQ(holder(), stays);
}

TEST_F(Access, EndsSessionsImmediatelyOnlyOnRequest) {
    const Caller app = add_identity("app", all_locks), other = add_identity("other", all_locks);
    const SessionId own = open(app), others = open(other);
    as(app, acquire(own));
    as(other, acquire(others));

    EXPECT_EQ(change(RemoveIdentity{"app"}, true), Outcome(AccessChanged{.sessions_ended = 1}));
    EXPECT_EQ(holder(), others);
    change(RemoveIdentity{"other"});
    EXPECT_EQ(holder(), others);
    EXPECT_EQ(driver.machine().denial_of_keep_alive(add_identity("other", all_locks), others),
              Denied{Why::not_owner})
        << "a later identity of that name inherits nothing";
}

TEST_F(Access, RestrictsASessionToItsOwner) {
    const Caller app = add_identity("app", all_locks), other = add_identity("other", all_locks);
    const SessionId session = open(app);
    const Token token = std::get<LockGranted>(as(app, acquire(session))).token;
    const Outcome not_owner = Denied{Why::not_owner};

    for (const Caller& stranger : {other, Caller{}, socket}) {
        EXPECT_EQ(as(stranger, acquire(session)), not_owner);
        EXPECT_EQ(as(stranger, ReleaseLock{.name = "l", .token = token}), not_owner);
        EXPECT_TRUE(driver.machine().denial_of_keep_alive(stranger, session));
    }
    EXPECT_EQ(as(other, EndSession{session}), not_owner);
    EXPECT_FALSE(is_denied(as(socket, EndSession{session})));
}

TEST_F(Access, LetsAClientWithItsFirstTokenKeepItsLockAndRepeatItsWrite) {
    const SessionId session = open({});
    as({}, acquire(session));
    const Applied written = run({}, PutKey{.key = "k"}, "once");
    const Caller app = add_identity("app", {all_locks[0], {Realm::config, "k", verb::write}});
    change(SetIdentity{{"anonymous"}});

    EXPECT_EQ(run(app, PutKey{.key = "k"}, "once").revision, written.revision);
    EXPECT_TRUE(is_denied(run({}, PutKey{.key = "k"}, "once").outcome));
    EXPECT_FALSE(driver.machine().denial_of_keep_alive(app, session));
    EXPECT_TRUE(driver.machine().denial_of_keep_alive({}, session));
    EXPECT_FALSE(is_denied(as({}, ReleaseLock{.name = "l", .session = session})));
}

TEST_F(Access, RequiresTheRightsToItsLocksToEndAnAnonymousSession) {
    const SessionId session = open({});
    as({}, acquire(session));
    const Caller other = add_identity("other", {{Realm::locks, "other", verb::acquire}});

    const SessionId waits = open({});
    as({}, acquire(waits));

    EXPECT_TRUE(is_denied(as(other, EndSession{session})));
    EXPECT_TRUE(is_denied(as(other, EndSession{waits})));
    EXPECT_FALSE(is_denied(as(add_identity("app", all_locks), EndSession{session})));
}

TEST_F(Access, RequiresTheRightsToAllLocksAndKeysToDismissASession) {
    driver.run(RaiseLevel{graceful_locks_level, driver.machine().globals().epochs.back().number});
    const SessionId session = open({});
    as({}, acquire(session));
    as({}, AcquireLock{.name = "m", .session = session});
    as({}, PutKey{.key = "k", .session = session});
    const ReleaseLock asks{.name = "l", .force = true, .asks_first = true};
    const Rule keys{Realm::config, "", verb::write}, locks{Realm::locks, "", verb::break_lock};

    EXPECT_TRUE(
        is_denied(as(add_identity("a", {keys, {Realm::locks, "l", verb::break_lock}}), asks)));
    EXPECT_TRUE(is_denied(as(add_identity("b", {locks}), asks)));
    EXPECT_FALSE(is_denied(as(add_identity("c", {keys, locks}), asks)));
}

TEST_F(Access, LetsAClientKeepItsAnonymousSessionDespiteAnotherIdentitysKey) {
    const SessionId session = open({});
    as(add_identity("stranger", {{Realm::config, "k", verb::write}}),
       PutKey{.key = "k", .session = session});

    EXPECT_FALSE(driver.machine().denial_of_keep_alive(add_identity("app", all_locks), session));
}

TEST_F(Access, BreaksNoLockWithoutItsIdempotencyKey) {
    const Caller app =
        add_identity("app", {{Realm::locks, "", verb::break_lock}}, {.idempotency_keys = 1});
    const ReleaseLock breaks{.name = "l", .force = true};
    for (const char* key : {"a", "b"}) run(app, breaks, key);

    EXPECT_EQ(run(app, breaks, "c").outcome,
              Outcome(LimitReached{LimitReached::What::own_idempotency_keys}));
}

TEST_F(Access, ExemptsAnOwnerOnlyForWhatItHas) {
    const Caller app = add_identity("app", all_locks);
    const SessionId session = open(app);
    change(SetPolicy{{"app"}});

    EXPECT_TRUE(is_denied(as(app, ReleaseLock{.name = "any", .session = session})));
}

TEST_F(Access, RequiresWriteToReleaseAConsulLockButNotToEndItsSession) {
    driver.run(RaiseLevel{newest_level, driver.machine().globals().epochs.back().number});
    const Caller app = add_identity("app", {{Realm::config, "k", verb::write}});
    const SessionId session =
        std::get<SessionOpened>(as(app, OpenSession{.ttl = 1'000, .consul = ConsulTerms{}}))
            .session;
    using Verb = ConsulOperation::Verb;
    as(app, ConsulTransact{{{.verb = Verb::lock, .key = "k", .session = session}}});
    ASSERT_EQ(driver.machine().key("k")->marks.holder, session);
    change(SetPolicy{{"app"}});

    EXPECT_TRUE(is_denied(
        as(app, ConsulTransact{{{.verb = Verb::unlock, .key = "k", .session = session}}})));
    EXPECT_EQ(as(app, EndSession{session}), Outcome(SessionEnded{}));
    EXPECT_EQ(driver.machine().key("k")->marks.holder, 0U);
}

TEST_F(Access, KeepsAWaitThatWasRepeatedWithTheNextToken) {
    const Caller old = add_identity("app", all_locks), next = token_for("app");
    as(old, acquire(open(old)));
    const SessionId waits = open(old);
    run(old, acquire(waits), "once");
    ASSERT_TRUE(run(next, acquire(waits), "once").repeated);

    change(RemoveToken{old.token});

    EXPECT_EQ(driver.machine().position("l", waits), 1U);
}

TEST_F(Access, EndsTheSessionsOfACertificateThatIsRevokedImmediately) {
    change(EnableAccess{});
    change(SetIdentity{{"app", {"everything"}, {"cn:app"}}});
    open({.by = Caller::By::certificate, .names = {"cn:app"}});

    EXPECT_EQ(change(SetIdentity{{"app", {"everything"}}}, true),
              Outcome(AccessChanged{.sessions_ended = 1}));
}

// The member that received the request may have had an older state.
TEST_F(Access, IdentifiesACertificateByItsMostSpecificCurrentlyListedName) {
    change(EnableAccess{});
    change(SetIdentity{{"wide", {"everything"}, {"cn:a"}}});
    const Caller listed{.by = Caller::By::certificate, .names = {"dns:a", "cn:a"}};
    const Caller unknown{.by = Caller::By::certificate, .names = {"uri:a", "dns:a"}};
    as(socket, acquire(open(socket)));
    for (const Caller& caller : {listed, unknown}) as(caller, acquire(open(caller)));
    EXPECT_EQ(driver.machine().queue_length("l"), 2U);

    change(SetIdentity{{"none", {}, {"dns:a"}}});

    EXPECT_EQ(driver.machine().queue_length("l"), 0U);
    for (const Caller& caller : {listed, unknown})
        EXPECT_TRUE(is_denied(as(caller, PutKey{.key = "a"})));
}

TEST_F(Access, KeepsTheWaitOfACertificateWhileItsIdentityListsOneOfItsNames) {
    change(EnableAccess{});
    change(SetIdentity{{"app", {"everything"}, {"dns:a", "cn:a"}}});
    const Caller app{.by = Caller::By::certificate, .names = {"dns:a", "cn:a"}};
    as(socket, acquire(open(socket)));
    as(app, acquire(open(app)));

    change(SetIdentity{{"app", {"everything"}, {"cn:a"}}});
    EXPECT_EQ(driver.machine().queue_length("l"), 1U);
    change(SetIdentity{{"app", {"everything"}}});
    EXPECT_EQ(driver.machine().queue_length("l"), 0U);
}

TEST_F(Access, RevokesTokensAndEndsSessionsWhileTheIdempotencyTableIsFull) {
    driver = Driver({.idempotency_keys = 1});
    driver.run(RaiseLevel{access_level, driver.machine().globals().epochs.back().number});
    const Caller app = add_identity("app", all_locks);
    const SessionId session = open(app);
    run(app, ReleaseLock{.name = "l", .session = session}, "fills");

    EXPECT_TRUE(std::holds_alternative<SessionEnded>(run(app, EndSession{session}, "a").outcome));
    EXPECT_EQ(run(socket, ChangeAccess{RemoveToken{app.token}}, "b").outcome,
              Outcome(AccessChanged{}));
}

TEST_F(Access, KeepsIdempotencyKeysOfIdentitiesApart) {
    const std::vector<Rule> writes{{Realm::config, "", verb::write}};
    const Caller one = add_identity("one", writes), other = add_identity("other", writes);
    run(one, PutKey{.key = "k"}, "once");
    driver.restart();

    EXPECT_FALSE(run(other, PutKey{.key = "k"}, "once").repeated);
    EXPECT_TRUE(run(one, PutKey{.key = "k"}, "once").repeated);
    EXPECT_EQ(driver.machine().key("k")->identity, "other");
}

TEST_F(Access, ExpiresATokenByElapsedTimeAndNotByADate) {
    add_identity("app", all_locks);
    const Caller brief = token_for("app", 5'000);
    driver.run(Entry{.stamp = 4'000'000'000'000,
                     .command = NoteTokenUses{},
                     .reading = Reading{1, clock += 4'999}});
    EXPECT_FALSE(is_denied(as(brief, OpenSession{.ttl = 1'000})));

    ++clock;
    as({}, NoteTokenUses{});

    EXPECT_EQ(as(brief, OpenSession{.ttl = 1'000}), Outcome(Denied{Why::unproved}));
}

TEST_F(Access, NeverLosesItsLastOperator) {
    change(EnableAccess{});
    change(SetIdentity{{"admin", {"operators"}}});
    const Outcome refused = AccessRefused{Reason::last_operator};
    EXPECT_EQ(change(AddToken{9, std::string(token_digest_bytes, 'd'), "admin", "", "", 1'000}),
              refused);
    const Caller admin = token_for("admin");

    EXPECT_EQ(change(RemoveToken{admin.token}), refused);
    EXPECT_EQ(change(RemoveIdentity{"admin"}), refused);
    EXPECT_EQ(change(SetIdentity{{"admin"}}), refused);
    EXPECT_EQ(change(SetPolicy{{"operators"}}), refused);
    token_for("admin");
    EXPECT_EQ(change(RemoveToken{admin.token}), Outcome(AccessChanged{}));
}

TEST_F(Access, EnforcesAnAllowanceButStillAllowsReleases) {
    using What = LimitReached::What;
    const Caller app =
        add_identity("app", all_locks, {.sessions = 2, .idempotency_keys = 1, .waits = 1});
    const Caller other = add_identity("other", all_locks);
    const SessionId first = open(app), second = open(app);
    as(other, acquire(open(other)));

    EXPECT_EQ(as(app, OpenSession{.ttl = 1'000}), Outcome(LimitReached{What::own_sessions}));
    EXPECT_TRUE(std::holds_alternative<LockQueued>(run(app, acquire(first), "a").outcome));
    EXPECT_EQ(as(app, acquire(second)), Outcome(LimitReached{What::own_waits}));
    EXPECT_EQ(run(app, acquire(first), "b").outcome,
              Outcome(LimitReached{What::own_idempotency_keys}));
    for (const auto& [session, key] : {std::pair(first, "c"), std::pair(second, "d")}) {
        EXPECT_TRUE(
            std::holds_alternative<SessionEnded>(run(app, EndSession{session}, key).outcome));
    }
}

TEST_F(Access, ErasesOldValuesFromEveryRow) {
    for (const char* value : {"secret", "secret too", "present"}) {
        as({}, PutKey{.key = "k", .value = value});
    }

    EXPECT_EQ(as({}, ErasePast{"k"}), Outcome(PastErased{2}));

    driver.restart();
    EXPECT_EQ(driver.machine().key("k")->value.view(), "present");
    for (const auto& change :
         driver.machine().history(driver.machine().globals().history_floor, 9)) {
        EXPECT_EQ(change->revision, driver.machine().key("k")->modified);
    }
    for (const Row& row : driver.machine().rows()) EXPECT_NE(row.key.table, Table::versions);
}

}  // namespace
}  // namespace gavel::statemachine
