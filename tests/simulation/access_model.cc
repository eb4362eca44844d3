#include "tests/simulation/access_model.h"

#include <algorithm>
#include <iterator>
#include <variant>

#include "statemachine/access/access_state.h"
#include "tests/simulation/failure.h"

namespace gavel::simulation {

using namespace statemachine;  // NOLINT(google-build-using-namespace)

namespace {

constexpr Verbs every_verb = 0xff;

std::vector<std::string> requested_locks(const Command& command) {
    if (const auto* one = std::get_if<AcquireLock>(&command)) return {one->name};
    std::vector<std::string> names;
    if (const auto* several = std::get_if<AcquireLocks>(&command)) {
        for (const auto& wanted : several->locks) names.push_back(wanted.name);
    }
    return names;
}

SessionId requesting_session(const Command& command) {
    if (const auto* one = std::get_if<AcquireLock>(&command)) return one->session;
    const auto* several = std::get_if<AcquireLocks>(&command);
    return several != nullptr ? several->session : 0;
}

// For an acquire, this returns the session that the command created.
SessionId created_session(const Outcome& outcome) {
    if (const auto* opened = std::get_if<SessionOpened>(&outcome)) return opened->session;
    if (const auto* granted = std::get_if<LockGranted>(&outcome)) return granted->session;
    const auto* queued = std::get_if<LockQueued>(&outcome);
    return queued != nullptr ? queued->session : 0;
}

Rule rule_for_identity(Rule rule, const std::string& identity) {
    constexpr std::string_view placeholder = "${identity}";
    while (rule.is_template && rule.name.contains(placeholder))
        rule.name.replace(rule.name.find(placeholder), placeholder.size(), identity);
    return rule;
}

}  // namespace

// ---- Identities ---------------------------------------------------------------------------------

bool AccessModel::Actor::may(Realm realm, Verbs any, std::string_view name, bool is_prefix) const {
    return is_operator || std::ranges::any_of(rules, [&](const Rule& rule) {
               if (rule.realm != realm || (rule.verbs & any) == 0) return false;
               const bool is_folder = rule.name.empty() || rule.name.back() == '/';
               return is_folder ? name.starts_with(rule.name) : !is_prefix && name == rule.name;
           });
}

bool AccessModel::Actor::may_have_sessions() const {
    return is_operator || std::ranges::any_of(rules, [](const Rule& rule) {
               return (rule.realm == Realm::locks && (rule.verbs & verb::acquire) != 0) ||
                      (rule.realm == Realm::config && (rule.verbs & verb::write) != 0);
           });
}

std::optional<AccessModel::Actor> AccessModel::Tables::actor(const std::string& identity) const {
    if (identity == "socket") return Actor{.who = {identity, 0}, .is_operator = true};
    const auto found = identities.find(identity);
    if (found == identities.end()) return std::nullopt;
    Actor actor{.who = {identity, found->second.id}};
    for (const auto& name : found->second.policies) {
        const Policy& policy = policies.at(name);
        for (const Rule& rule : policy.rules)
            actor.rules.push_back(rule_for_identity(rule, identity));
        actor.is_operator = actor.is_operator || policy.is_operator;
    }
    return actor;
}

std::optional<AccessModel::Actor> AccessModel::Tables::actor(const Caller& caller) const {
    if (identities.empty()) return Actor{.who = {"anonymous", 0}, .is_operator = true};
    if (caller.by == Caller::By::nothing) return actor("anonymous");
    if (caller.by == Caller::By::socket) return actor("socket");
    if (caller.by == Caller::By::token) {
        const auto token = tokens.find(caller.token);
        if (token == tokens.end()) return std::nullopt;
        const std::string& identity = token->second.made.identity;
        return identity.empty() ? Actor{} : actor(identity);
    }
    for (const auto& shown : caller.names) {
        for (const auto& [name, identity] : identities) {
            if (std::ranges::count(identity.certificates, shown) > 0) return actor(name);
        }
    }
    return actor("anonymous");
}

bool AccessModel::Tables::has_credentials(const std::string& identity) const {
    if (identity == "anonymous" || identity == "socket") return true;
    const auto is_its = [&](const auto& token) { return token.second.made.identity == identity; };
    return identities.contains(identity) &&
           (!identities.at(identity).certificates.empty() || std::ranges::any_of(tokens, is_its));
}

void AccessModel::Tables::set_person(const std::string& name, const PersonRecord& person) {
    people[name] = person;
    auto& granted = identities.at(name).policies;
    granted.clear();
    for (const PolicyGrant& grant : person.grants) granted.push_back(grant.policy);
}

void AccessModel::Tables::remove_identity(const std::string& name) {
    identities.erase(name);
    people.erase(name);
    std::erase_if(tokens, [&](const auto& token) { return token.second.made.identity == name; });
}

const AccessModel::Tables& AccessModel::tables_at(Revision at) const {
    return std::prev(tables_.upper_bound(at))->second;
}

std::optional<AccessModel::Principal> AccessModel::owner_of(SessionId session) const {
    return present_.contains(session) ? std::optional(owners_.at(session)) : std::nullopt;
}

// ---- The permissions that a command needs -------------------------------------------------------

struct AccessModel::Authoriser {
    const AccessModel& access_model;
    const Caller& caller;
    const Actor& actor;

    bool reads(std::string_view key) const { return actor.may(Realm::config, verb::read, key); }
    bool writes(std::string_view key) const { return actor.may(Realm::config, verb::write, key); }
    bool acquires(std::string_view lock) const {
        return actor.may(Realm::locks, verb::acquire, lock);
    }
    bool sees(std::string_view lock) const {
        return actor.may(Realm::locks, verb::read, lock) || acquires(lock);
    }
    bool all_of(Verbs one, std::string_view prefix) const {
        return actor.may(Realm::config, one, prefix, true);
    }
    bool guards(const std::optional<Guard>& guard) const { return !guard || sees(guard->lock); }
    bool owns(SessionId session) const { return access_model.owner_of(session) == actor.who; }
    bool uses(SessionId session) const {
        const auto owner = access_model.owner_of(session);
        return !owner || owner->first == "anonymous" || owns(session);
    }
    bool could_get_all_of(SessionId session) const {
        return std::ranges::all_of(access_model.waits_,
                                   [&](const auto& wait) {
                                       return wait.first.second != session ||
                                              acquires(wait.first.first);
                                   }) &&
               std::ranges::all_of(access_model.held_,
                                   [&](const auto& held) {
                                       return held.first.second != session ||
                                              acquires(held.first.first);
                                   }) &&
               std::ranges::all_of(access_model.ephemeral_, [&](const auto& key) {
                   return key.second != session || writes(key.first);
               });
    }
    template <class Write>
    bool changes(const Write& one) const {
        const bool compares = one.precondition.kind != Precondition::Kind::none;
        return writes(one.key) && (!compares || reads(one.key)) && guards(one.guard);
    }
    bool clears(const std::string& key) const {
        return writes(key) && all_of(verb::write, key + '/');
    }

    bool operator()(const PutKey& put) const { return changes(put) && uses(put.session); }
    bool operator()(const DeleteKey& command) const { return changes(command); }
    bool operator()(const DeletePrefix& one) const { return clears(one.key) && guards(one.guard); }
    bool operator()(const PutOperation& put) const { return writes(put.key) && uses(put.session); }
    bool operator()(const GetOperation& get) const { return reads(get.key); }
    bool operator()(const DeleteOperation& one) const {
        return one.recursive ? clears(one.key) : writes(one.key);
    }
    bool operator()(const Transact& command) const {
        const auto may_compare = [this](const Compare& one) {
            return one.kind == Compare::Kind::token ? sees(one.name) : reads(one.name);
        };
        const auto may_do = [this](const Operation& one) { return std::visit(*this, one); };
        return guards(command.guard) && std::ranges::all_of(command.compares, may_compare) &&
               std::ranges::all_of(command.then, may_do) &&
               std::ranges::all_of(command.otherwise, may_do);
    }
    bool operator()(const RollBack& back) const {
        const auto may = [&](Verbs one) {
            return actor.may(Realm::config, one, back.target, back.is_prefix);
        };
        const bool is_recent = back.to >= access_model.history_floor_ &&
                               access_model.machine_.globals().level < one_holder_level;
        return may(verb::read) && may(verb::write) && guards(back.guard) &&
               (is_recent || may(verb::history));
    }
    template <OneOf<StagePuts, DiscardPuts, ApplyTree, SetTag, RemoveTag> OfTree>
    bool operator()(const OfTree& one) const {
        return all_of(verb::read, one.prefix) && all_of(verb::write, one.prefix);
    }
    bool operator()(const SetQuota& one) const { return all_of(verb::quota, one.prefix); }
    bool operator()(const SetSchema& one) const { return all_of(verb::schema, one.prefix); }

    bool operator()(const OpenSession&) const { return actor.may_have_sessions(); }
    bool operator()(const EndSession& end) const {
        return owns(end.session) || actor.is_operator ||
               (actor.may_have_sessions() && uses(end.session) && could_get_all_of(end.session));
    }
    template <OneOf<AcquireLock, AcquireLocks> Acquire>
    bool operator()(const Acquire& command) const {
        return uses(command.session) &&
               std::ranges::all_of(requested_locks(command),
                                   [this](const auto& lock) { return acquires(lock); });
    }
    bool operator()(const ReleaseLock& release) const {
        if (release.force) return actor.may(Realm::locks, verb::break_lock, release.name);
        SessionId whose = release.session.value_or(0);
        for (const auto& [hold, token] : access_model.held_) {
            const bool is_meant = hold.first == release.name && token == release.token;
            if (!release.session && whose == 0 && is_meant) whose = hold.second;
        }
        const bool has_it = access_model.held_.contains({release.name, whose}) ||
                            access_model.waits_.contains({release.name, whose});
        return (owns(whose) && has_it) || (acquires(release.name) && uses(whose));
    }

    bool operator()(const ForgetJob& job) const {
        return actor.may(Realm::locks, verb::break_lock, job.lock);
    }

    bool operator()(const ChangeMembers& command) const {
        if (!actor.who.first.empty()) return actor.may(Realm::members, verb::write, "");
        const TokenRecord& invitation = access_model.tables().tokens.at(caller.token);
        const auto* add = std::get_if<AddMember>(&command.changes.at(0));
        return command.changes.size() == 1 && add != nullptr && add->incarnation != 0 &&
               add->name == invitation.made.invites &&
               (invitation.used_by == 0 || invitation.used_by == add->incarnation);
    }
    bool operator()(const ChangeAccess& command) const {
        if (std::holds_alternative<SignIn>(command.change) ||
            std::holds_alternative<WithdrawPerson>(command.change) ||
            std::holds_alternative<RotateToken>(command.change) ||
            std::holds_alternative<RemoveOwnToken>(command.change)) {
            return true;
        }
        const auto* token = std::get_if<AddToken>(&command.change);
        const bool invites = token != nullptr && !token->invites.empty();
        return invites ? actor.may(Realm::members, verb::write, "") : actor.is_operator;
    }
    // The clients here only write single keys.
    bool operator()(const ConsulTransact& command) const {
        return std::ranges::all_of(command.operations, [this](const ConsulOperation& one) {
            using Verb = ConsulOperation::Verb;
            const bool compares = one.verb == Verb::cas || one.verb == Verb::remove_cas;
            return writes(one.key) && (!compares || reads(one.key)) && uses(one.session);
        });
    }
    bool operator()(const ErasePast&) const { return actor.is_operator; }
    bool operator()(const ResumeLocks&) const { return actor.is_operator; }
    template <OneOf<LeaderStart, ExpireSession, ExpireSessions, LeaveQueue, EndLockDelay,
                    EndKeyDelays, PinMembers, RaiseLevel, NoteTokenUses, ExpireKeys>
                  Own>
    bool operator()(const Own&) const {
        return true;
    }
};

bool AccessModel::is_allowed(const Entry& entry) const {
    if (tables().identities.empty()) {
        const auto* change = std::get_if<ChangeAccess>(&entry.command);
        return change == nullptr || !std::holds_alternative<EnableAccess>(change->change) ||
               entry.caller.by == Caller::By::socket;
    }
    const bool is_promotion =
        entry.request.member == 0 && std::holds_alternative<ChangeMembers>(entry.command);
    const auto actor = tables().actor(entry.caller);
    return is_promotion ||
           (actor && std::visit(Authoriser{*this, entry.caller, *actor}, entry.command));
}

bool AccessModel::may_wait(const std::string& lock, SessionId session) const {
    const Wait& wait = waits_.at({lock, session});
    const auto actor = tables().actor(wait.caller);
    return actor && (actor->who == wait.who || wait.who.first == "anonymous") &&
           actor->may(Realm::locks, verb::acquire, lock);
}

bool AccessModel::may_read(const Caller& caller, const std::string& key, Revision at) const {
    const auto actor = tables_at(at).actor(caller);
    return actor && actor->may(Realm::config, verb::read, key);
}

bool AccessModel::may_keep_alive(const Caller& caller, SessionId session, Revision at) const {
    const auto actor = tables_at(at).actor(caller);
    const Principal& owner = owners_.at(session);
    return actor && (owner.first == "anonymous" ? actor->may_have_sessions() : actor->who == owner);
}

// ---- Updating the model -------------------------------------------------------------------------

void AccessModel::check(const Entry& entry, const Applied& applied) {
    const bool is_denied = std::holds_alternative<Denied>(applied.outcome);
    const bool is_new =
        !applied.repeated && !std::holds_alternative<RequestTooOld>(applied.outcome);
    if (is_new) {
        expect(is_denied != is_allowed(entry), "a command is denied if forbidden, and only then");
        expect(!is_denied || applied.events.empty(), "what is denied changes nothing");
        if (is_denied) reached_.count("command denied");
        if (!is_denied) record_ownership(entry, applied.outcome);
        const auto* change = std::get_if<ChangeAccess>(&entry.command);
        if (change != nullptr && std::holds_alternative<AccessChanged>(applied.outcome)) {
            record_change(entry, std::get<AccessChanged>(applied.outcome));
            check_sessions_ended(*change);
        }
        const bool ages = std::holds_alternative<NoteTokenUses>(entry.command);
        if (ages && std::holds_alternative<Done>(applied.outcome)) expire_tokens();
        if (std::holds_alternative<MembersChanged>(applied.outcome)) drop_used_invitations();
    }
    // A command that a member has sent twice is not a retry by its client.
    const auto& [member, boot, number] = entry.request;
    const bool is_new_request =
        entry.idempotency && (member == 0 || requests_.emplace(member, boot, number).second);
    if (applied.repeated && is_new_request) record_retry(entry, applied.outcome);
    follow_keys(applied);
    follow_locks(applied);
    history_floor_ = machine_.globals().history_floor;
    // Copying the sessions is expensive, and they are needed only while access control is enabled.
    if (tables().identities.empty()) return;
    present_.clear();
    for (const auto& [id, session] : machine_.sessions()) {
        present_[id] = true;
        if (!session->has_ttl()) without_ttl_.insert(id);
    }
    for (const auto& session : machine_.ending_sessions()) present_[session.first] = false;
}

void AccessModel::record_change(const Entry& entry, const AccessChanged& outcome) {
    const auto& command = std::get<ChangeAccess>(entry.command);
    const Revision now = machine_.revision();
    const bool is_on = !tables().identities.empty();
    Tables& tables = amend();
    const auto add = [&](const AddToken& token) {
        const TimeMs ends_at = token.ttl == 0 ? 0 : machine_.globals().elapsed + token.ttl;
        tables.tokens[token.id] = {token, ends_at};
    };
    if (const auto* enable = std::get_if<EnableAccess>(&command.change)) {
        if (is_on) return;
        reached_.count("access control switched on");
        tables.policies["operators"].is_operator = true;
        for (const Realm realm : {Realm::config, Realm::locks, Realm::members}) {
            tables.policies["everything"].rules.push_back({realm, "", every_verb});
        }
        tables.identities["anonymous"].policies.resize(enable->is_closed ? 0 : 1, "everything");
        if (!enable->first_operator) return;
        tables.identities[enable->first_operator->identity] = {.policies = {"operators"},
                                                               .id = now};
        add(*enable->first_operator);
    } else if (const auto* policy = std::get_if<SetPolicy>(&command.change)) {
        tables.policies[policy->policy.name] = policy->policy;
    } else if (const auto* unused = std::get_if<RemovePolicy>(&command.change)) {
        tables.policies.erase(unused->name);
    } else if (const auto* set = std::get_if<SetIdentity>(&command.change)) {
        const auto [at, is_made] = tables.identities.try_emplace(set->identity.name);
        const Revision born = is_made ? now : at->second.id;
        (at->second = set->identity).id = born;
    } else if (const auto* gone = std::get_if<RemoveIdentity>(&command.change)) {
        tables.remove_identity(gone->name);
    } else if (const auto* token = std::get_if<AddToken>(&command.change)) {
        add(*token);
    } else if (const auto* issuer = std::get_if<SetIssuer>(&command.change)) {
        record_issuer(issuer->issuer.name, &issuer->issuer);
    } else if (const auto* removed = std::get_if<RemoveIssuer>(&command.change)) {
        record_issuer(removed->name, nullptr);
    } else if (const auto* sign_in = std::get_if<SignIn>(&command.change)) {
        record_sign_in(*sign_in, outcome);
    } else if (const auto* withdrawal = std::get_if<WithdrawPerson>(&command.change)) {
        record_withdrawal(*withdrawal);
    } else if (const auto* rotation = std::get_if<RotateToken>(&command.change)) {
        expect(entry.caller.by == Caller::By::token, "only a presented token is rotated");
        record_rotation(*rotation, entry.caller.token);
    } else if (const auto* own = std::get_if<RemoveOwnToken>(&command.change)) {
        const Actor actor = tables.actor(entry.caller).value();
        record_revocation(own->id, outcome);
        for (const auto& [id, record] : tables_at(now - 1).tokens) {
            expect(tables.tokens.contains(id) || actor.is_operator ||
                       record.made.identity == actor.who.first,
                   "a caller revokes only its own tokens");
        }
    } else {
        record_revocation(std::get<RemoveToken>(command.change).id, outcome);
    }
    if (!std::holds_alternative<SignIn>(command.change)) revoke_sign_ins_of_new_operators();
}

// A null `issuer` means that it was removed.
void AccessModel::record_issuer(const std::string& name, const Issuer* issuer) {
    Tables& tables = amend();
    const Issuer before = tables.issuers[name];
    tables.issuers.erase(name);
    bool keeps_tokens = false;
    if (issuer != nullptr) {
        (tables.issuers[name] = *issuer).revision = machine_.revision();
        keeps_tokens = before.issuer == issuer->issuer && before.audience == issuer->audience;
        auto next = issuer->rules.begin();
        for (const ClaimRule& rule : before.rules) {
            next = std::find(next, issuer->rules.end(), rule);
            keeps_tokens = keeps_tokens && next != issuer->rules.end();
            if (keeps_tokens) ++next;
        }
    }
    withdraw_grants(before, issuer);
    if (keeps_tokens) return;
    std::erase_if(tables.tokens, [&](const auto& token) { return token.second.issuer == name; });
}

// The workload never reaches the number at which idle people are removed.
void AccessModel::withdraw_grants(const Issuer& before, const Issuer* after) {
    Tables& tables = amend();
    const bool keeps_people = after != nullptr && before.issuer == after->issuer &&
                              before.audience == after->audience &&
                              before.name_claim == after->name_claim;
    for (auto [name, person] : std::map(tables.people)) {
        if (person.issuer != before.name || (keeps_people && person.grants.empty())) continue;
        std::erase_if(person.grants, [&](const PolicyGrant& grant) {
            return !keeps_people || std::ranges::count(after->grants, grant) == 0;
        });
        person.grants.empty() ? tables.remove_identity(name) : tables.set_person(name, person);
    }
}

void AccessModel::record_person(const SignIn& change) {
    Tables& tables = amend();
    const auto [at, is_new] = tables.identities.try_emplace(change.identity);
    const auto known = tables.people.find(change.identity);
    expect(
        is_new || (known != tables.people.end() && known->second.issuer == change.origin.issuer &&
                   known->second.subject == change.origin.subject),
        "a person takes over no identity");
    if (is_new) at->second.id = machine_.revision();
    PersonRecord person{change.origin.issuer, change.origin.subject};
    for (const std::uint64_t position : change.grants)
        person.grants.push_back(tables.issuers.at(person.issuer).grants.at(position));
    person.issued_at = std::max(change.issued_at, is_new ? 0 : known->second.issued_at);
    expect(is_new || !known->second.grants.empty() || change.issued_at >= known->second.issued_at,
           "an older JWT does not undo a withdrawal");
    tables.set_person(change.identity, person);
}

void AccessModel::record_withdrawal(const WithdrawPerson& change) {
    Tables& tables = amend();
    const auto issuer = tables.issuers.find(change.origin.issuer);
    expect(issuer != tables.issuers.end() && issuer->second.revision == change.issuer_revision,
           "a withdrawal was verified against the current issuer");
    for (const auto& [name, person] : std::map(tables.people)) {
        if (person.issuer != change.origin.issuer || person.subject != change.origin.subject ||
            change.issued_at < person.issued_at) {
            continue;
        }
        tables.set_person(name, {person.issuer, person.subject, {}, change.issued_at});
        std::erase_if(tables.tokens,
                      [&name](const auto& token) { return token.second.made.identity == name; });
        reached_.count("person withdrawn");
    }
}

void AccessModel::record_sign_in(const SignIn& change, const AccessChanged& outcome) {
    if (!change.grants.empty()) record_person(change);
    const auto actor = tables().actor(change.identity);
    const auto issuer = tables().issuers.find(change.origin.issuer);
    expect(issuer != tables().issuers.end() && issuer->second.revision == change.issuer_revision,
           "a sign-in was verified against the current issuer");
    expect(actor && (change.may_be_operator || !change.grants.empty() || !actor->is_operator),
           "a name from a claim yields no operator");
    if (!outcome.created) {
        const auto token = tables().tokens.find(outcome.token);
        return expect(token != tables().tokens.end() && token->second.issuer == issuer->first &&
                          token->second.made.identity == change.identity,
                      "a repeated sign-in gets a live token of its issuer and identity");
    }
    const TimeMs ends_at = machine_.globals().elapsed + issuer->second.token_ttl;
    amend().tokens[change.id] = {.made = {.id = change.id, .identity = change.identity},
                                 .ends_at = ends_at,
                                 .issuer = change.origin.issuer};
}

void AccessModel::record_rotation(const RotateToken& change, TokenId presented) {
    auto& tokens = amend().tokens;
    const TokenRecord old = tokens.at(presented);
    expect(old.issuer.empty() && old.made.invites.empty(), "only an ordinary token is rotated");
    TokenRecord successor{.made = old.made, .ends_at = old.ends_at, .replaces = presented};
    std::erase_if(tokens, [&](const auto& token) {
        if (token.second.made.identity != old.made.identity) return false;
        if (token.second.replaces == presented) successor.ends_at = token.second.ends_at;
        return token.second.replaces == presented || token.first == old.replaces;
    });
    const TimeMs grace_ends = machine_.globals().elapsed + change.grace;
    const bool ends_sooner = old.ends_at != 0 && old.ends_at < grace_ends;
    tokens[presented] = {.made = old.made, .ends_at = ends_sooner ? old.ends_at : grace_ends};
    if (change.grace == 0) tokens.erase(presented);
    tokens[change.id] = successor;
}

// Unlike real IDs, the workload's few IDs are reused, include 0 and all look like one chain's. An
// ID can therefore match several chains, and only the first of them is revoked.
void AccessModel::record_revocation(TokenId id, const AccessChanged& outcome) {
    auto& tokens = amend().tokens;
    const auto successor = std::ranges::find_if(tokens, [&](const auto& token) {
        const TokenId predecessor = token.second.replaces.value_or(0);
        return predecessor != 0 && (token.first == id || predecessor == id || !tokens.contains(id));
    });
    if (successor != tokens.end() && machine_.globals().level >= one_holder_level) {
        expect(successor->first == id || successor->first == outcome.token,
               "a revocation names the successor that it has revoked");
        const TokenId predecessor = successor->second.replaces.value_or(0);
        tokens.erase(successor);
        tokens.erase(predecessor);
    }
    tokens.erase(id);
}

void AccessModel::revoke_sign_ins_of_new_operators() {
    const Tables& before = tables_at(machine_.revision() - 1);
    Tables& after = amend();
    std::erase_if(after.tokens, [&](const auto& token) {
        if (token.second.issuer.empty()) return false;
        const auto was = before.actor(token.second.made.identity);
        const auto is = after.actor(token.second.made.identity);
        return was && is && !was->is_operator && is->is_operator;
    });
}

void AccessModel::record_retry(const Entry& entry, const Outcome& outcome) {
    const auto* queued = std::get_if<LockQueued>(&outcome);
    if (queued == nullptr || tables().identities.empty()) return;
    for (auto& [where, wait] : waits_) {
        const bool is_asked = std::ranges::count(requested_locks(entry.command), where.first) > 0;
        const SessionId asking = requesting_session(entry.command);
        const bool is_its = where.second == (asking != 0 ? asking : queued->session);
        if (is_asked && is_its && wait.attempt == queued->attempt) wait.caller = entry.caller;
    }
}

void AccessModel::drop_used_invitations() {
    const auto is_spent = [this](const auto& token) {
        const auto& members = machine_.globals().epochs.back().members;
        return token.second.used_by != 0 && std::ranges::count(members, token.second.made.invites,
                                                               &statemachine::Member::name) == 0;
    };
    if (std::ranges::any_of(tables().tokens, is_spent)) std::erase_if(amend().tokens, is_spent);
}

void AccessModel::follow_keys(const Applied& applied) {
    for (const auto& event : applied.events) {
        if (const auto* gone = std::get_if<KeyDeletedEvent>(&event.body))
            ephemeral_.erase(gone->key);
        const auto* put = std::get_if<KeyPutEvent>(&event.body);
        if (put == nullptr) continue;
        ephemeral_.erase(put->value->key);
        if (put->value->session != 0) ephemeral_[put->value->key] = put->value->session;
    }
}

void AccessModel::expire_tokens() {
    const auto is_over = [this](const auto& token) {
        return token.second.ends_at != 0 && token.second.ends_at <= machine_.globals().elapsed;
    };
    if (std::ranges::any_of(tables().tokens, is_over))
        reached_.count("token expired", std::erase_if(amend().tokens, is_over));
    // The model does not predict when an idle person is removed.
    for (const auto& [name, person] : std::map(tables().people)) {
        if (machine_.access()->rights_of_name(name) != nullptr) continue;
        expect(!tables().has_credentials(name), "only a person without tokens expires");
        amend().remove_identity(name);
    }
}

void AccessModel::record_ownership(const Entry& entry, const Outcome& outcome) {
    const auto actor = tables().actor(entry.caller);
    if (!actor) return;
    const SessionId asking = requesting_session(entry.command);
    const SessionId session = asking != 0 ? asking : created_session(outcome);
    if (session == machine_.revision()) owners_.emplace(session, actor->who);
    if (std::holds_alternative<LockQueued>(outcome)) {
        const Caller caller = tables().identities.empty() ? Caller{} : entry.caller;
        for (const auto& lock : requested_locks(entry.command)) {
            waits_[{lock, session}] = {caller, actor->who, machine_.revision()};
        }
    }
    const bool has_joined = actor->who.first.empty() && entry.request.member != 0 &&
                            std::holds_alternative<MembersChanged>(outcome);
    if (!has_joined) return;
    const auto& add = std::get<AddMember>(std::get<ChangeMembers>(entry.command).changes.at(0));
    amend().tokens.at(entry.caller.token).used_by = add.incarnation;
    reached_.count("newcomer admitted by an invitation");
}

// A change of access revokes only the sessions of the identities that it affects, and below level 9
// only if it asks for that. The exception is a session without a TTL, which ends with its owner's
// last credential. From level 9 on, a holder is dismissed first.
void AccessModel::check_sessions_ended(const ChangeAccess& command) {
    const Tables& before = tables_at(machine_.revision() - 1);
    const bool revokes_tokens = std::holds_alternative<RemoveToken>(command.change) ||
                                std::holds_alternative<RemoveOwnToken>(command.change) ||
                                std::holds_alternative<SetIssuer>(command.change) ||
                                std::holds_alternative<RemoveIssuer>(command.change);
    const auto* set = std::get_if<SetIdentity>(&command.change);
    const auto* policy = std::get_if<SetPolicy>(&command.change);
    for (const auto& [id, lived] : present_) {
        const Principal& owner = owners_.at(id);
        const auto was = before.actor(owner.first);
        if (!lived || !was || was->who != owner) continue;
        const auto is = tables().actor(owner.first);
        const auto is_lost = [&](const auto& token) {
            return token.second.made.identity == owner.first &&
                   !tables().tokens.contains(token.first);
        };
        const bool loses_token = revokes_tokens && std::ranges::any_of(before.tokens, is_lost);
        const bool is_orphaned = machine_.globals().level >= tenant_level &&
                                 without_ttl_.contains(id) &&
                                 !tables().has_credentials(owner.first);
        const bool asks_first = machine_.globals().level >= one_holder_level;
        const bool holds = std::ranges::any_of(
            held_, [id = id](const auto& held) { return held.first.second == id; });
        const bool must_stay = asks_first && holds && !command.intervention.is_immediate;
        const bool revokes = command.now || asks_first;
        const auto session = machine_.session(id);
        expect(session != nullptr || !must_stay, "a holder keeps its locks until it has stopped");
        if (session != nullptr) {
            const bool is_revoked = (revokes && !is) || (command.now && loses_token);
            const bool may_stay = must_stay || (asks_first && session->consul);
            expect(!is_revoked || (may_stay && session->dismissed != 0),
                   "who is thrown out keeps no session");
            if (session->dismissed == machine_.revision())
                reached_.count("holder dismissed with its rights");
            expect(!is_orphaned, "a session without a TTL ends with its owner's credentials");
            continue;
        }
        if (is_orphaned) continue;
        const bool has_waited = std::ranges::any_of(
            waits_, [id = id](const auto& wait) { return wait.first.second == id; });
        const bool is_touched = !is || loses_token || is->rules != was->rules ||
                                (set != nullptr && set->identity.name == owner.first) ||
                                (policy != nullptr && owner.first != "socket" &&
                                 std::ranges::count(before.identities.at(owner.first).policies,
                                                    policy->policy.name) > 0);
        // A session that an acquire created ends with its wait.
        expect(has_waited || (revokes && is_touched), "a change of access spares the others");
        if (!has_waited) reached_.count("session ended with its rights");
    }
}

void AccessModel::follow_locks(const Applied& applied) {
    for (const auto& event : applied.events) {
        const auto* lock = std::get_if<LockEvent>(&event.body);
        if (lock == nullptr) continue;
        const std::pair hold{lock->lock, lock->session};
        held_.erase(hold);
        if (lock->change != LockEvent::Change::acquired) continue;
        held_[hold] = lock->token;
        expect(!waits_.contains(hold) || may_wait(lock->lock, lock->session),
               "nobody is granted a lock without the right");
    }
    if (!tables_.contains(machine_.revision())) return;
    for (const auto& waiter : machine_.waiters()) {
        expect(may_wait(waiter->lock, waiter->session), "nobody waits without the right");
    }
}

void AccessModel::forget_ended_waits() {
    std::erase_if(waits_, [this](const auto& wait) {
        const auto& [lock, session] = wait.first;
        if (machine_.position(lock, session) != 0) return false;
        if (!may_wait(lock, session)) reached_.count("wait ended with its right");
        return true;
    });
}

}  // namespace gavel::simulation
