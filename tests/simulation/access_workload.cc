#include "tests/simulation/access_workload.h"

#include <array>
#include <chrono>
#include <iterator>

#include "statemachine/access/access_state.h"
#include "tests/simulation/failure.h"
#include "tests/simulation/world.h"

namespace gavel::simulation {

using namespace statemachine;  // NOLINT(google-build-using-namespace)

AccessWorkload::AccessWorkload(World& world)
    : world_(world), prng_(world.settings().seed ^ 0x7761'7264'656eULL) {}

void AccessWorkload::start() {
    const Time every = world_.settings().access_every;
    if (every == 0) return;
    world_.schedule().after(prng_.below(2 * every) + 1, [this] {
        if (world_.is_healed()) return remove_owners_of_endless_sessions();
        Member& member = world_.member(prng_.next());
        if (member.is_up()) act(member);
        start();
    });
}

// The healed cluster must lose all its sessions, and those without a TTL go only with their owners.
void AccessWorkload::remove_owners_of_endless_sessions() {
    const Machine& state = world_.observer().machine();
    for (const auto& [id, session] : state.sessions()) {
        if (session->has_ttl() || session->name != "endless") continue;
        const auto owner = state.access()->rights_of(session->owner);
        expect(owner != nullptr, "no session without a TTL outlives its owner");
        Member& member = world_.member(prng_.next());
        if (!member.is_up()) continue;
        submit(member, ChangeAccess{RemoveIdentity{owner->identity().name}},
               {.by = Caller::By::socket});
    }
    world_.schedule().after(200 * millisecond, [this] { remove_owners_of_endless_sessions(); });
}

void AccessWorkload::act(Member& member) {
    if (member.core().machine().globals().level < access_level) return;
    const Caller at_socket{.by = Caller::By::socket};
    const auto& tables = *member.core().machine().access();
    if (!tables.is_on()) return submit(member, ChangeAccess{EnableAccess{}}, at_socket);
    has_tenant_level_ = member.core().machine().globals().level >= tenant_level;
    tables_ = member.core().machine().access();
    if (has_tenant_level_ && prng_.chance(15)) return act_on_credentials(member);
    if (prng_.chance(tables.tokens.size() < 3 ? 70 : 15)) {
        ChangeAccess command = change();
        if (member.core().machine().globals().level >= one_holder_level)
            command.intervention.is_immediate = command.now && prng_.chance(50);
        return submit(member, command, prng_.chance(90) ? at_socket : random_caller());
    }
    if (prng_.chance(15)) return read(member, random_caller());
    if (sessions_.empty() || prng_.chance(25)) {
        const Command command = work(0);
        return submit(member, command, random_caller());
    }
    auto [session, caller] = sessions_[prng_.below(sessions_.size())];
    if (prng_.chance(20)) caller = random_caller();
    if (prng_.chance(25)) return keep_alive(member, caller, session);
    submit(member, work(session), caller);
}

void AccessWorkload::act_on_people(Member& member) {
    const std::uint64_t dice = prng_.below(100);
    if (!tables_->issuers.contains("sso") || dice < 20) {
        Issuer issuer{.name = "sso", .issuer = "https://sso", .token_ttl = longest_ttl_ms};
        for (const char* group : {"a", "b"})
            issuer.grants.push_back({{{"groups", group}}, name("p", 2)});
        const ChangeAccess command{.change = SetIssuer{issuer}, .now = prng_.chance(30)};
        return submit(member, command, {.by = Caller::By::socket});
    }
    if (dice < 35) {
        const ChangeAccess command{.change = RemoveOwnToken{token_id()}, .now = prng_.chance(30)};
        return submit(member, command, token_holder());
    }
    SignIn change = sign_in();
    change.identity.insert(0, "sso:");
    change.origin.issuer = "sso";
    change.issuer_revision = tables_->issuers.at("sso")->revision;
    change.grants = {prng_.below(2)};
    const std::uint64_t age = prng_.below(3);
    change.issued_at = static_cast<TimeMs>(3 + world_.schedule().now() / second - age);
    submit(member, ChangeAccess{change}, {});
    if (!prng_.chance(30)) return;
    const TimeMs issued_at = change.issued_at + 1 - static_cast<TimeMs>(prng_.below(3));
    const WithdrawPerson withdrawal{change.origin, change.issuer_revision, issued_at};
    world_.schedule().after(prng_.below(500 * millisecond), [this, &member, withdrawal] {
        if (member.is_up()) submit(member, ChangeAccess{withdrawal}, {});
    });
}

void AccessWorkload::act_on_credentials(Member& member) {
    if (member.core().machine().globals().level >= people_level && prng_.chance(25))
        return act_on_people(member);
    const std::uint64_t dice = prng_.below(100);
    if (tables_->issuers.empty() || dice < 15) {
        const ChangeAccess command{.change = issuer_change(), .now = prng_.chance(30)};
        return submit(member, command, {.by = Caller::By::socket});
    }
    if (dice < 55) return submit(member, ChangeAccess{sign_in()}, {});
    const Caller caller = token_holder();
    if (dice < 75) {
        return submit(member, OpenSession{.name = "endless", .consul = ConsulTerms{}}, caller);
    }
    const RotateToken rotate{.id = token_id(),
                             .digest = std::string(token_digest_bytes, 'd'),
                             .grace = static_cast<DurationMs>(1'000 * prng_.below(3))};
    submit(member, ChangeAccess{rotate}, caller);
}

AccessChange AccessWorkload::issuer_change() {
    if (prng_.chance(25)) return RemoveIssuer{"platform"};
    return SetIssuer{{.name = "platform",
                      .issuer = "https://platform",
                      .audience = name("audience", 2),
                      .keys = name("keys", 2),
                      .rules = {{{{"sub", "*"}}, "${sub}"}},
                      .token_ttl = static_cast<DurationMs>(prng_.between(1'000, longest_ttl_ms))}};
}

SignIn AccessWorkload::sign_in() {
    const Issuer& issuer = *tables_->issuers.begin()->second;
    const std::string who = name("g", 3);
    std::string jwt_digest = name(who.c_str(), 2);
    jwt_digest.resize(token_digest_bytes, 'j');
    return {.id = token_id(),
            .digest = std::string(token_digest_bytes, 'd'),
            .identity = who,
            .origin = {issuer.name, who, jwt_digest},
            .issuer_revision = issuer.revision};
}

Allowance AccessWorkload::allowance() {
    if (!has_tenant_level_ || prng_.chance(40)) return {};
    const auto sometimes = [this](std::uint64_t most) {
        return prng_.chance(35) ? prng_.between(1, most) : 0;
    };
    return {.sessions = sometimes(4),
            .idempotency_keys = sometimes(4),
            .waits = sometimes(2),
            .locks = sometimes(2),
            .lock_bytes = sometimes(30),
            .lock_delays = sometimes(1),
            .clients = sometimes(4),
            .tokens = sometimes(3)};
}

TokenId AccessWorkload::token_id() { return prng_.below(has_tenant_level_ ? 8 : 5); }

// A caller reaches its limits only if its token is usually valid.
Caller AccessWorkload::token_holder() {
    const auto& tokens = tables_->tokens;
    if (!has_tenant_level_ || tokens.empty() || prng_.chance(15))
        return {.by = Caller::By::token, .token = token_id()};
    const auto which = static_cast<std::ptrdiff_t>(prng_.below(tokens.size()));
    return {.by = Caller::By::token, .token = std::next(tokens.begin(), which)->first};
}

// No key is sent twice, because a token's ID may belong to another identity by then.
std::optional<IdempotencyKey> AccessWorkload::idempotency_key(const Member& member) {
    if (!has_tenant_level_ || prng_.chance(40)) return std::nullopt;
    std::string key = "client-of-a-guest-" + std::to_string(++keys_sent_);
    if (prng_.chance(70)) {
        const Revision seen = prng_.chance(80) ? member.core().machine().revision() : 0;
        key = "gavel-seq." + key + ".1." + std::to_string(seen);
    }
    return IdempotencyKey{key, prng_.next()};
}

std::string AccessWorkload::name(const char* prefix, std::uint64_t count) {
    return prefix + std::to_string(prng_.below(count));
}

Caller AccessWorkload::random_caller() {
    if (prng_.chance(25)) {
        Caller caller{.by = Caller::By::certificate, .names = {name("cn:g", 3)}};
        if (prng_.chance(50)) caller.names.push_back(name("cn:g", 3));
        return caller;
    }
    return prng_.chance(10) ? Caller{} : token_holder();
}

ChangeAccess AccessWorkload::change() {
    const bool now = prng_.chance(30);
    const std::uint64_t dice = prng_.below(100);
    if (dice < 25) {
        Policy policy{.name = name("p", 2)};
        for (const Realm realm : {Realm::config, Realm::locks}) {
            const auto verbs = static_cast<Verbs>((prng_.next() | prng_.next()) & verbs_of(realm));
            policy.rules.push_back({realm, prng_.chance(75) ? "w/" : name("w/", 2), verbs});
        }
        if (has_tenant_level_ && prng_.chance(30))
            policy.rules.push_back({Realm::config, "w/${identity}/", verb::write, true});
        policy.allowance = allowance();
        return {.change = SetPolicy{policy}, .now = now};
    }
    const std::string who = name("g", 3);
    if (dice < 50) {
        Identity identity{.name = who, .policies = {name("p", 2)}};
        if (prng_.chance(70)) identity.certificates = {"cn:" + who};
        identity.allowance = allowance();
        return {.change = SetIdentity{identity}, .now = now};
    }
    if (dice < 54) return {.change = RemoveIdentity{who}, .now = now};
    if (dice < 62) return {.change = RemoveToken{token_id()}, .now = now};
    const auto ttl =
        static_cast<DurationMs>(prng_.chance(50) ? prng_.between(500, longest_ttl_ms) : 0);
    return {.change = AddToken{.id = token_id(),
                               .digest = std::string(token_digest_bytes, 'd'),
                               .identity = who,
                               .ttl = ttl}};
}

Command AccessWorkload::work(SessionId session) {
    const std::string thing = name("w/", 2);
    const std::uint64_t dice = prng_.below(100);
    if (session == 0 && dice < 60) {
        const DurationMs lock_delay = has_tenant_level_ && prng_.chance(40) ? 300 : 0;
        return OpenSession{.name = "guest", .ttl = 4'000, .lock_delay = lock_delay};
    }
    const DurationMs ttl = session == 0 ? 2'000 : 0;
    if (dice < 8) {
        return AcquireLocks{.session = session, .locks = {{"w/0"}, {"w/1"}}, .wait = 3'000};
    }
    const bool has_jobs = world_.observer().machine().globals().level >= job_level;
    if (dice < 45 || dice >= 90) {
        AcquireLock acquire{.name = thing, .session = session, .wait = 3'000, .ttl = ttl};
        if (has_jobs && prng_.chance(30)) acquire.details.run = {.every = 4'000, .attempts = 2};
        return acquire;
    }
    if (dice < 48 && has_jobs) return ForgetJob{thing};
    if (dice < 60) return ReleaseLock{.name = thing, .session = session};
    if (dice < 64 && session != 0) return EndSession{session};
    if (dice < 70 && has_tenant_level_) {
        std::string key = name("w/g", 3) + '/';
        key.resize(prng_.chance(50) ? name_bytes_max + 1 : key_name_bytes_max, 'n');
        return PutKey{.key = key, .value = "w", .session = session};
    }
    if (dice < 80) return PutKey{.key = thing, .value = "w", .session = session};
    return Transact{.compares = {{.kind = Compare::Kind::exists, .name = name("w/", 2)}},
                    .then = {DeleteOperation{thing}},
                    .otherwise = {PutOperation{.key = name("w/", 2)}}};
}

void AccessWorkload::submit(Member& member, Command command, const Caller& caller) {
    const bool is_write =
        std::holds_alternative<PutKey>(command) || std::holds_alternative<Transact>(command);
    const core::Submission submission{
        .command = std::move(command),
        .idempotency = is_write ? idempotency_key(member) : std::nullopt,
        .timeout = std::chrono::seconds(1),
        .caller = caller};
    member.call(
        [submission](core::Core& core, std::uint64_t ticket) {
            core.submit(ticket, core::Submission(submission));
        },
        [this, caller](const core::Core*, const core::Turn::Answer* answer) {
            if (answer == nullptr) return;
            const auto& result = std::get<core::Turn::Submitted>(*answer).result;
            const auto* executed = std::get_if<core::Executed>(&result);
            if (executed == nullptr) return;
            const auto* opened = std::get_if<SessionOpened>(&executed->outcome);
            if (opened == nullptr) return;
            sessions_.emplace_back(opened->session, caller);
            if (sessions_.size() > 4) sessions_.pop_front();
        });
}

// The API authorises a read with the access tables of the state that it reads. Those tables may
// have been loaded from a snapshot or from disk.
void AccessWorkload::read(Member& member, const Caller& caller) {
    member.call(
        [](core::Core& core, std::uint64_t ticket) {
            core.read(ticket, {.timeout = std::chrono::seconds(1)});
        },
        [this, caller, key = name("w/", 2)](const core::Core* core,
                                            const core::Turn::Answer* answer) {
            if (answer == nullptr || std::get<core::Turn::ReadReady>(*answer).failure) return;
            const auto rights = core->machine().access()->rights_of(caller);
            const bool may = rights != nullptr && rights->allows(Realm::config, verb::read, key);
            expect(may == world_.observer().access_model().may_read(caller, key,
                                                                    core->machine().revision()),
                   "a read is judged by the policies of its revision");
            world_.counters().count(may ? "read allowed" : "read denied");
        });
}

void AccessWorkload::keep_alive(Member& member, const Caller& caller, SessionId session) {
    member.call(
        [caller, session](core::Core& core, std::uint64_t ticket) {
            core.keep_alive(ticket, session, 1'000, caller);
        },
        [this, caller, session, since = world_.observer().executed_anywhere()](
            const core::Core*, const core::Turn::Answer* answer) {
            if (answer == nullptr) return;
            const auto& result = std::get<core::Turn::KeptAlive>(*answer).result;
            if (std::holds_alternative<Denied>(result))
                world_.counters().count("keep-alive denied");
            const auto* kept = std::get_if<core::KeptAlive>(&result);
            if (kept == nullptr || !kept->found) return;
            const Observer& observer = world_.observer();
            bool may = false;
            for (Revision at = since; at <= observer.machine().revision(); ++at) {
                may = may || observer.access_model().may_keep_alive(caller, session, at);
            }
            expect(may, "no keep-alive counts that began after its right had ended anywhere");
        });
}

}  // namespace gavel::simulation
