// These are the hand-written scripts for the limits of identities and the sign-in of level 8, and
// for level 9. Sizes are literals because they belong to the level.
#include <string>
#include <utility>
#include <vector>

#include "script.h"
#include "statemachine/access/rights.h"

namespace gavel::levels {
namespace {

using namespace statemachine;  // NOLINT(google-build-using-namespace)

// A script with access control and a running age clock. Token 1 belongs to the identity "team",
// which may use all locks and the keys below its own name.
class TenantScript {
public:
    static constexpr TokenId team = 1;
    static constexpr TokenId socket = 0;

    TenantScript(const std::string& name, const Limits& limits, FormatLevel level)
        : script_(name, limits, 1, level) {
        change(EnableAccess{});
        set_default_limits({});
        change(SetIdentity{{"team", {"teams"}}});
        change(AddToken{team, digest('t'), "team"});
    }

    static std::string digest(char byte) {
        std::string bytes(32, byte);
        return bytes;
    }

    // Returns the command's slot.
    Revision run(TokenId token, Command command, const std::string& idempotency_key = {}) {
        Entry entry{.request = {1, 1, ++requests_}, .command = std::move(command)};
        if (!idempotency_key.empty()) entry.idempotency = IdempotencyKey{idempotency_key, 1};
        entry.caller = {token == socket ? Caller::By::socket : Caller::By::token, token};
        return run_entry(std::move(entry));
    }
    Revision run_without_caller(Command command) {
        return run_entry({.command = std::move(command)});
    }
    Revision change(AccessChange what) { return run(socket, ChangeAccess{std::move(what)}); }
    void set_default_limits(const Allowance& allowance) {
        change(
            SetPolicy{{.name = "teams",
                       .rules = {{Realm::locks, "", verbs_of(Realm::locks)},
                                 {Realm::config, "${identity}/", verb::read | verb::write, true}},
                       .allowance = allowance}});
    }
    void wait(DurationMs duration) { clock_ += duration; }

private:
    Revision run_entry(Entry entry) {
        entry.stamp = 1'700'000'000'000 + ++clock_;
        entry.reading = Reading{1, clock_};
        script_.run(entry);
        return script_.machine().revision();
    }

    Script script_;
    std::uint64_t requests_ = 0;
    TimeMs clock_ = 0;
};

void print_limits_of_a_tenant(FormatLevel level) {
    constexpr TokenId team = TenantScript::team;
    TenantScript script("tenant-limits", {}, level);
    for (const char* key : {"team/a", "other/a", "${identity}/a"})
        script.run(team, PutKey{.key = key});
    for (const Allowance& allowance :
         {Allowance{.locks = 2}, Allowance{.lock_bytes = 250}, Allowance{.lock_delays = 1}}) {
        script.set_default_limits(allowance);
        const SessionId session = script.run(team, OpenSession{.ttl = 1'000, .lock_delay = 900});
        for (const char* lock : {"/a", "/b", "/c"}) {
            script.run(team, AcquireLock{
                                 std::to_string(session) + lock, session, {std::string(100, 'm')}});
        }
        script.run_without_caller(ExpireSession{session, 0});
        Script::restart();
    }
    script.change(SetIdentity{{.name = "team", .policies = {"teams"}, .allowance = {.tokens = 2}}});
    for (const TokenId id : {2U, 3U})
        script.change(AddToken{id, TenantScript::digest('d'), "team"});
}

void print_limits_of_idempotency_keys(FormatLevel level) {
    constexpr TokenId team = TenantScript::team;
    TenantScript script("tenant-keys", {}, level);
    script.set_default_limits({.idempotency_keys = 2, .clients = 2});
    const Transact large{.then = std::vector<Operation>(64, GetOperation{"team/a"})};
    script.run(team, large, "large");
    script.run(team, PutKey{.key = "team/a"}, "small");
    for (const char client : {'a', 'b', 'c', 'a'})
        script.run(team, PutKey{.key = "team/a"}, "gavel-seq." + std::string(16, client) + ".1.0");
    Script::restart();
    script.run(TenantScript::socket, PutKey{.key = "k"}, "gavel-seq.dddddddddddddddd.1.0");
}

void print_holdings_of_a_removed_tenant(FormatLevel level) {
    constexpr TokenId team = TenantScript::team;
    TenantScript script("tenant-holdings", {}, level);
    const SessionId session =
        script.run(team, OpenSession{.lock_delay = 900, .consul = ConsulTerms{}});
    script.run(
        team, ConsulTransact{
                  {{.verb = ConsulOperation::Verb::lock, .key = "team/held", .session = session}}});
    script.run(team, OpenSession{.ttl = 1'000});
    script.change(RemoveToken{team});
    Script::restart();
    script.change(RemoveIdentity{"team"});
}

void print_the_reserve_of_operators(FormatLevel level) {
    TenantScript script("tenant-reserve", {.sessions = 1, .operator_reserve = 1}, level);
    for (const TokenId caller : {TenantScript::team, TenantScript::socket}) {
        for (int i = 0; i < 2; ++i) script.run(caller, OpenSession{.ttl = 1'000});
    }
    Script::restart();
}

void print_sign_ins(FormatLevel level) {
    TenantScript script("sign-in", {.issuers = 1}, level);
    Issuer issuer{"ci", "https://ci", "gavel", "{}", {{{{"sub", "*"}}, "team"}}, 60'000};
    Revision revision = script.change(SetIssuer{issuer});
    script.change(SetIssuer{{.name = "second", .token_ttl = 60'000}});
    TokenId id = 10;
    const auto sign_in = [&](const char* identity, char jwt) {
        const SignInOrigin origin{"ci", "job", TenantScript::digest(jwt)};
        script.run_without_caller(
            ChangeAccess{SignIn{++id, TenantScript::digest('d'), identity, origin, revision}});
    };
    for (const char* identity : {"team", "team", "missing", "socket", "anonymous"})
        sign_in(identity, 'a');
    script.run(11, PutKey{.key = "team/a"});
    script.run(11, ChangeAccess{RotateToken{99, TenantScript::digest('r'), 0}});
    script.wait(40'000);
    sign_in("team", 'a');
    Script::restart();
    issuer.keys = "{ }";
    const Revision with_new_keys = script.change(SetIssuer{issuer});
    sign_in("team", 'b');
    revision = with_new_keys;
    sign_in("team", 'b');
    issuer.audience = "other";
    revision = script.change(SetIssuer{issuer});
    sign_in("team", 'c');
    for (int i = 0; i < 2; ++i) script.change(RemoveIssuer{"ci"});
    sign_in("team", 'c');
}

void print_rotations(FormatLevel level) {
    TenantScript script("rotation", {}, level);
    script.set_default_limits({.tokens = 1});
    for (const auto& [from, to] :
         std::vector<std::pair<TokenId, TokenId>>{{1, 2}, {1, 3}, {3, 4}, {0, 5}}) {
        script.run(from, ChangeAccess{RotateToken{to, TenantScript::digest('r'), 1'000}});
        Script::restart();
    }
    script.wait(2'000);
    script.run_without_caller(NoteTokenUses{});
}

void print_interventions(FormatLevel level) {
    constexpr TokenId team = TenantScript::team, socket = TenantScript::socket;
    TenantScript script("interventions", {}, level);
    const auto hold = [&](const char* lock) {
        const SessionId session = script.run(team, OpenSession{.ttl = 1'000, .lock_delay = 900});
        script.run(team, AcquireLock{lock, session});
        return session;
    };
    const SessionId asked = hold("a");
    script.run(socket, EndSession{asked, Intervention{"ann", "hung"}});
    Script::restart();
    script.run(team, EndSession{asked});
    script.run(socket, EndSession{hold("b"), Intervention{"ann", "hung", true}});
    const SessionId foreign = hold("c");
    script.run(socket, EndSession{foreign});
    script.run_without_caller(ExpireSession{foreign, 0});
    script.run(socket, ReleaseLock{.name = "c", .token = foreign + 1, .force = true});
    script.run(team, PutKey{.key = "team/a"});
    script.run(team, PutKey{.key = "team/a", .session = hold("d")});
    script.wait(DurationMs{31} * 24 * 3'600'000);
    hold("e");
    script.run(socket, ChangeAccess{.change = SetIdentity{{"team"}}, .intervention = {"ann"}});
    script.run(socket, ChangeAccess{RemoveIdentity{"team"}, {}, true, {"ann", "left", true}});
    script.run(socket, ResumeLocks{});
}

void print_renewals(FormatLevel level) {
    TenantScript script("renewals", {}, level);
    script.set_default_limits({.tokens = 2});
    const Revision issuer = script.change(
        SetIssuer{{"ci", "https://ci", "gavel", "{}", {{{{"sub", "*"}}, "team"}}, 60'000}});
    TokenId id = 10;
    const auto sign_in = [&](char jwt, bool is_renewal) {
        const SignInOrigin origin{"ci", "job", TenantScript::digest(jwt)};
        script.run_without_caller(ChangeAccess{
            SignIn{++id, TenantScript::digest('d'), "team", origin, issuer, false, is_renewal}});
    };
    for (const char jwt : {'a', 'b'}) sign_in(jwt, false);
    script.wait(40'000);
    sign_in('a', false);
    for (char jwt = 'c'; jwt < 'j'; ++jwt) sign_in(jwt, true);
}

void print_trees(FormatLevel level) {
    constexpr TokenId team = TenantScript::team;
    TenantScript script("trees", {.tree_keys = 2, .tree_bytes = 4}, level);
    const Revision part = script.run(team, StagePuts{"team/", {{"team/a", "1"}}});
    Script::restart();
    const Revision first = script.run(team, ApplyTree{"team/", {part}, {{"team/b", "2"}}}, "k");
    script.run(team, SetTag{"good", "team/"}, "l");
    script.run(team, SetTag{"good", "team/"}, "m");
    script.run(team, ApplyTree{"other/", {}, {{"other/a", "1"}}});
    script.run(team, ApplyTree{"team/", {}, {{"team/a", "12345"}}});
    script.run(team, ApplyTree{"team/", {}, {{"team/c", "3"}}, true, first});
    script.run(team, ApplyTree{"team/", {}, {{"team/c", "4"}}, true, first});
    script.run(team, StagePuts{"team/", {{"team/abandoned", "1"}}});
    script.wait(DurationMs{31} * 24 * 3'600'000);
    script.run(TenantScript::socket, ErasePast{"team/a"});
    Script::restart();
    script.run(TenantScript::socket, RollBack{.target = "team/", .is_prefix = true, .to = first});
    script.run(team, RemoveTag{"good", "team/"});
}

void print_runs(FormatLevel level) {
    constexpr TokenId team = TenantScript::team, socket = TenantScript::socket;
    TenantScript script("runs", {.jobs = 3, .runs = 6, .runs_per_job = 4}, level);
    const auto start = [&](const char* lock, const RunTerms& terms) {
        return script.run(team, AcquireLock{.name = lock,
                                            .details = {.run = terms},
                                            .wait = 9'000,
                                            .ttl = 1'000,
                                            .session_name = "host"});
    };
    const auto finish = [&](const char* lock, SessionId session, std::uint64_t exit_code) {
        script.run(team, ReleaseLock{.name = lock, .session = session, .exit_code = exit_code});
    };
    std::vector<SessionId> hosts(5);
    for (SessionId& host : hosts) host = start("a", {"v8", 0, 0, 3});
    Script::restart();
    script.run(socket, ForgetJob{"a"});
    script.run(team, ReleaseLock{.name = "a", .session = hosts[0], .was_not_started = true});
    finish("a", hosts[1], 255);
    script.run_without_caller(ExpireSession{hosts[2], 0});
    start("a", {"v8", 0, 0, 3});
    finish("a", hosts[3], 0);
    for (const char* label : {"v10", "v9", "v8", "v11", "v010", "v12", "v9", "v7"})
        finish("a", start("a", {label, 0, 0, 1}), 0);
    // These requests fall on both sides of the moment from which the next period counts.
    for (int i = 0; i < 16; ++i) {
        finish("b", start("b", {"", 600'000, 60'000, 1}), 0);
        script.wait(140'000);
    }
    Script::restart();
    start("c", {"v1", 0, 0, 1});
    for (const char* lock : {"a", "a"}) script.run(socket, ForgetJob{lock});
    start("c", {std::string(129, 'v'), 0, 0, 1});
    start("c", {std::string(128, 'v'), 31'622'400'000, 31'622'399'000, 16});
}

void print_key_ttls(FormatLevel level) {
    constexpr TokenId team = TenantScript::team;
    TenantScript script("key-ttls", {.expired_per_command = 2}, level);
    const Revision before = script.run(team, PutKey{.key = "team/a"});
    for (const char* key : {"team/e", "team/d", "team/c", "team/b", "team/a"})
        script.run(team, PutKey{.key = key, .ttl = 1'000});
    script.run(team, Transact{.then = {PutOperation{.key = "team/f", .ttl = 2'000},
                                       PutOperation{.key = "team/b"}}});
    for (const DurationMs ttl : {31'622'400'001, 31'622'400'000})
        script.run(team, PutKey{.key = "team/g", .ttl = ttl});
    script.run(team, SetTag{"now", "team/"});
    RollBack back{.target = "team/", .is_prefix = true, .to = before};
    script.run(TenantScript::socket, back);
    back.except = {"team/a"};
    script.run(TenantScript::socket, back);
    script.run(team, ApplyTree{"team/", {}, {{"team/h", "1"}}, true});
    for (int i = 0; i < 5; ++i) {
        script.run_without_caller(ExpireKeys{});
        script.wait(1'000);
        Script::restart();
    }
}

void print_withdrawals(FormatLevel level) {
    TenantScript script("withdrawals", {}, level);
    const Revision issuer = script.change(SetIssuer{{.name = "sso",
                                                     .issuer = "https://sso",
                                                     .token_ttl = 60'000,
                                                     .grants = {{{{"groups", "a"}}, "teams"}}}});
    const SignInOrigin origin{"sso", "ann", TenantScript::digest('j')};
    const auto sign_in = [&](TokenId id, TimeMs issued_at) {
        script.run_without_caller(ChangeAccess{SignIn{id,
                                                      TenantScript::digest('d'),
                                                      "sso:ann",
                                                      origin,
                                                      issuer,
                                                      false,
                                                      false,
                                                      {0},
                                                      issued_at}});
    };
    sign_in(10, 5);
    script.run(10, AcquireLock{.name = "l", .ttl = 1'000});
    for (const WithdrawPerson& change :
         {WithdrawPerson{origin, issuer + 1, 6}, {origin, issuer, 4}, {origin, issuer, 6}}) {
        script.run_without_caller(ChangeAccess{change});
    }
    Script::restart();
    sign_in(11, 5);
    sign_in(12, 7);
}

}  // namespace

void print_tenant_scripts(FormatLevel level) {
    print_limits_of_a_tenant(level);
    print_limits_of_idempotency_keys(level);
    print_holdings_of_a_removed_tenant(level);
    print_the_reserve_of_operators(level);
    print_sign_ins(level);
    print_rotations(level);
    if (level < one_holder_level) return;
    print_interventions(level);
    print_renewals(level);
    print_trees(level);
    print_runs(level);
    print_key_ttls(level);
    print_withdrawals(level);
}

}  // namespace gavel::levels
