// These functions of Chance choose callers and changes of access control (levels 3, 8 and 9).

#include <array>
#include <iterator>
#include <type_traits>

#include "chance.h"
#include "statemachine/access/access_state.h"

namespace gavel::statemachine {
namespace {

SessionId session_named_by(const Command& command) {
    const auto of = []<class Kind>(const Kind& one) -> SessionId {
        if constexpr (std::is_same_v<Kind, ReleaseLock>) {
            return one.session.value_or(0);
        } else if constexpr (requires { one.session; }) {
            return one.session;
        }
        return 0;
    };
    return std::visit(of, command);
}

bool is_internal_command(const Command& command) {
    const auto is_own = []<class Kind>(const Kind&) {
        return OneOf<Kind, LeaderStart, ExpireSession, ExpireSessions, LeaveQueue, EndLockDelay,
                     EndKeyDelays, PinMembers, RaiseLevel, ExpireKeys>;
    };
    return std::visit(is_own, command);
}

void add_tenant_limits(Prng& prng, Allowance& allowance) {
    for (const auto limit :
         {&Allowance::locks, &Allowance::lock_delays, &Allowance::clients, &Allowance::tokens}) {
        if (prng.chance(30)) allowance.*limit = prng.between(1, 3);
    }
    if (prng.chance(30)) allowance.lock_bytes = prng.between(1, 60);
}

Issuer random_issuer(Prng& prng) {
    Issuer issuer{.name = prng.chance(80) ? "platform" : "other",
                  .issuer = "https://issuer.example",
                  .audience = prng.chance(90) ? "gavel" : "other",
                  .keys = "{}"};
    issuer.token_ttl = static_cast<DurationMs>(prng.between(1'000, 6'000));
    if (prng.chance(80)) issuer.rules.push_back({{{"sub", "*"}}, "i0"});
    return issuer;
}

SignIn random_sign_in(Prng& prng, const AccessState& access) {
    SignIn change{.id = prng.below(16), .digest = std::string(token_digest_bytes, 'd')};
    change.identity = 'i' + std::to_string(prng.below(4));
    change.origin = {.issuer = prng.chance(80) ? "platform" : "other", .subject = "job"};
    change.origin.jwt_digest.assign(token_digest_bytes, prng.chance(50) ? 'a' : 'b');
    const auto issuer = access.issuers.find(change.origin.issuer);
    if (issuer != access.issuers.end() && prng.chance(90))
        change.issuer_revision = issuer->second->revision;
    change.may_be_operator = prng.chance(50);
    return change;
}

// Adds what level 8 allows to a change, or replaces it with a change of that level.
void extend_access_change(Prng& prng, const AccessState& access, AccessChange& change) {
    if (auto* set = std::get_if<SetIdentity>(&change)) {
        add_tenant_limits(prng, set->identity.allowance);
    } else if (auto* policy = std::get_if<SetPolicy>(&change)) {
        if (prng.chance(40)) add_tenant_limits(prng, policy->policy.allowance);
        if (prng.chance(20))
            policy->policy.rules.push_back({Realm::config, "${identity}/", verb::write, true});
    } else if (prng.chance(access.issuers.empty() ? 50 : 10)) {
        change = SetIssuer{random_issuer(prng)};
    } else if (prng.chance(3)) {
        change = RemoveIssuer{"platform"};
    } else if (prng.chance(30)) {
        change = random_sign_in(prng, access);
    }
}

// Adds what level 9 allows to a change.
void extend_with_people(Prng& prng, AccessChange& change) {
    if (auto* set = std::get_if<SetIssuer>(&change); set != nullptr && prng.chance(80)) {
        for (const char* group : {"a", "b", "c"}) {
            const char* policy = prng.chance(80) ? "everything" : "p0";
            if (prng.chance(80)) set->issuer.grants.push_back({{{"groups", group}}, policy});
        }
        if (prng.chance(10)) set->issuer.name_claim = "email";
    } else if (auto* sign_in = std::get_if<SignIn>(&change);
               sign_in != nullptr && prng.chance(60)) {
        if (prng.chance(90)) sign_in->identity.insert(0, sign_in->origin.issuer + ':');
        if (prng.chance(10)) sign_in->origin.subject = "other";
        sign_in->grants = {prng.below(2)};
        if (prng.chance(30)) sign_in->grants.push_back(2);
        sign_in->issued_at = static_cast<TimeMs>(prng.below(3));
        if (prng.chance(25))
            change = WithdrawPerson{sign_in->origin, sign_in->issuer_revision, sign_in->issued_at};
    }
}

}  // namespace

void Chance::add_level_3(const Machine& machine, Entry& entry) {
    if (machine.globals().level < access_level || is_internal_command(entry.command)) return;
    const Caller at_socket{.by = Caller::By::socket};
    entry.caller = caller(machine, session_named_by(entry.command));
    if (percent(machine.access()->is_on() ? 1 : 15)) {
        EnableAccess enable{.is_closed = percent(15)};
        if (percent(40)) enable.first_operator = new_token(false);
        entry.command = ChangeAccess{enable};
        if (percent(70)) entry.caller = at_socket;
    } else if (percent(20)) {
        entry.command = access_change(machine);
        if (percent(85)) entry.caller = at_socket;
        if (machine.globals().level >= tenant_level)
            extend_access_change(prng_, *machine.access(),
                                 std::get<ChangeAccess>(entry.command).change);
        if (machine.globals().level >= people_level)
            extend_with_people(prng_, std::get<ChangeAccess>(entry.command).change);
    } else if (machine.globals().level >= people_level && percent(1)) {
        entry.command = ChangeAccess{.change = RemoveOwnToken{prng_.below(16)}, .now = percent(25)};
    } else if (machine.globals().level >= tenant_level && percent(3)) {
        RotateToken rotation{.id = prng_.below(16), .digest = std::string(token_digest_bytes, 'd')};
        if (percent(70)) rotation.grace = static_cast<DurationMs>(prng_.between(1, 3'000));
        entry.command = ChangeAccess{std::move(rotation)};
    } else if (percent(6)) {
        NoteTokenUses uses;
        while (percent(40)) uses.tokens.push_back(prng_.below(8));
        entry.command = uses;
        entry.caller = {};
    } else if (percent(1)) {
        entry.command = ErasePast{name("key/", 8)};
    } else if (std::holds_alternative<ChangeMembers>(entry.command) && percent(40)) {
        for (const auto& [id, token] : machine.access()->tokens) {
            if (token->invites.empty()) continue;
            entry.caller = {.by = Caller::By::token, .token = id};
            const std::string who = percent(80) ? token->invites : name("n", 9);
            entry.command = ChangeMembers{
                .changes = {AddMember{who, who, prng_.below(3), false, machine.globals().level}}};
        }
    }
}

// Usually returns the session's owner, because almost every command would be denied otherwise.
Caller Chance::caller(const Machine& machine, SessionId session) {
    const AccessState& access = *machine.access();
    if (const auto named = machine.session(session); named != nullptr && percent(75)) {
        if (named->owner == socket_id) return {.by = Caller::By::socket};
        for (const auto& [id, token] : access.tokens) {
            Caller by_token{.by = Caller::By::token, .token = id};
            if (access.rights_of(by_token)->id() == named->owner) return by_token;
        }
    }
    const std::uint64_t dice = prng_.below(100);
    if (dice < 25) return {};
    if (dice < 40) return {.by = Caller::By::socket};
    if (dice < 50) {
        Caller caller{.by = Caller::By::certificate, .names = {name("cn:c", 3)}};
        if (dice < 44) caller.names.push_back(name("cn:c", 3));
        return caller;
    }
    if (dice < 54 || access.tokens.empty())
        return {.by = Caller::By::token, .token = prng_.below(8)};
    const auto which = static_cast<std::ptrdiff_t>(prng_.below(access.tokens.size()));
    return {.by = Caller::By::token, .token = std::next(access.tokens.begin(), which)->first};
}

Policy Chance::policy() {
    Policy policy{.name = percent(8) ? "everything" : name("p", 3), .is_operator = percent(5)};
    do {
        const auto realm = static_cast<Realm>(prng_.below(5) / 2);
        const std::string all = realm == Realm::config ? "key" : "lock";
        const std::array<std::string, 5> names{"", all + '/', all + '/', name("/", 5), all};
        std::string which = names.at(prng_.below(names.size()));
        if (which.starts_with('/')) which.insert(0, all);
        const auto verbs = static_cast<Verbs>((prng_.next() | prng_.next()) & verbs_of(realm));
        policy.rules.push_back({realm, realm == Realm::members ? "" : which, verbs});
    } while (percent(75));
    return policy;
}

Identity Chance::identity() {
    Identity identity{.name = percent(12) ? "anonymous" : percent(2) ? "socket" : name("i", 4)};
    if (percent(50)) identity.policies.emplace_back("everything");
    if (percent(60)) identity.policies.push_back(name("p", 3));
    if (percent(10)) identity.policies.emplace_back("operators");
    if (percent(30)) identity.certificates.push_back(name("cn:c", 3));
    if (percent(30)) {
        identity.allowance = {prng_.below(3), prng_.below(3), prng_.below(3), prng_.below(2),
                              prng_.below(2)};
    }
    return identity;
}

AddToken Chance::new_token(bool invites) {
    AddToken token{.id = prng_.below(8), .digest = std::string(token_digest_bytes, 'd')};
    (invites ? token.invites : token.identity) = invites ? name("n", 9) : name("i", 4);
    if (percent(50)) token.ttl = static_cast<DurationMs>(prng_.between(1, 6'000));
    if (percent(20)) token.note = "for a day";
    return token;
}

Command Chance::access_change(const Machine& machine) {
    ChangeAccess command{.now = percent(25)};
    const std::uint64_t dice = prng_.below(100);
    if (dice < 22) {
        command.change = SetPolicy{policy()};
    } else if (dice < 26) {
        command.change = RemovePolicy{name("p", 3)};
    } else if (dice < 56) {
        command.change = SetIdentity{identity()};
    } else if (dice < 60) {
        command.change = RemoveIdentity{percent(10) ? "anonymous" : name("i", 4)};
    } else if (dice < 92) {
        command.change = new_token(percent(15));
    } else {
        command.change = RemoveToken{prng_.below(8)};
    }
    if (dice < 60 && percent(15)) {
        command.precondition = {static_cast<Precondition::Kind>(prng_.below(5)),
                                {machine.revision() - prng_.below(machine.revision())}};
    }
    return command;
}

}  // namespace gavel::statemachine
