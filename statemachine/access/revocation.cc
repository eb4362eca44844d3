#include "statemachine/access/revocation.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <utility>
#include <variant>

#include "base/invariant.h"
#include "statemachine/access/access_draft.h"
#include "statemachine/rows/row_hash.h"

namespace gavel::statemachine {
namespace {

// Returns the identities from which the change took a token or a certificate.
std::set<IdentityId> identities_with_revoked_credential(const AccessState& before,
                                                        const AccessState& after,
                                                        const AccessChange& change) {
    std::set<IdentityId> identities;
    if (const auto* set = std::get_if<SetIdentity>(&change)) {
        const auto old_rights = before.rights_of_name(set->identity.name);
        const auto is_removed = [&](const auto& name) {
            return !after.certificates.contains(name);
        };
        if (old_rights && std::ranges::any_of(old_rights->identity().certificates, is_removed))
            identities.insert(old_rights->id());
    } else if (std::holds_alternative<RemoveToken>(change) ||
               std::holds_alternative<RemoveOwnToken>(change) ||
               std::holds_alternative<SetIssuer>(change) ||
               std::holds_alternative<RemoveIssuer>(change)) {
        for (const TokenId id : before.tokens.keys_missing_in(after.tokens))
            identities.insert(before.index_key_of(*before.token(id)).identity);
    }
    return identities;
}

// Returns the identities whose rights or certificates have changed, or that have lost a token.
std::set<IdentityId> identities_that_may_have_lost_access(const AccessState& before,
                                                          const AccessState& after) {
    std::set<IdentityId> found;
    const bool has_same_certificates = before.certificates == after.certificates;
    for (const auto& [id, rights] : before.rights) {
        // A certificate that a waiter presented may now authenticate another identity.
        if (!has_same_certificates || after.rights_of(id) != rights) found.insert(id);
    }
    auto kept = after.tokens.begin();
    for (const auto& [id, token] : before.tokens) {
        while (kept != after.tokens.end() && kept->first < id) ++kept;
        if (kept != after.tokens.end() && kept->first == id) continue;
        if (const auto rights = before.rights_of_name(token->identity)) found.insert(rights->id());
    }
    // An identity may have taken over a wait that it began without credentials.
    if (!found.empty() || !before.is_on()) found.insert(anonymous_id);
    return found;
}

// A revocation may need a longer rule, and a rotation another key, so ordinary sizes always fit.
template <class Record>
bool outgrows(const Record& record, const AccessState::ByName<Record>& stored) {
    constexpr std::uint32_t ordinary_bytes = 16U << 10U;
    const auto bytes_of = [](Ptr<Record> one) {
        return measure_row({Table::access, {}}, std::move(one)).text_bytes;
    };
    const auto before = stored.find(record.name);
    return bytes_of(std::make_shared<const Record>(record)) >
           std::max(ordinary_bytes, before != stored.end() ? bytes_of(before->second) : 0);
}

bool needs_space(const AccessChange& change, const AccessState& state) {
    if (const auto* set = std::get_if<SetPolicy>(&change))
        return outgrows(set->policy, state.policies);
    const auto* set = std::get_if<SetIssuer>(&change);
    return set != nullptr && outgrows(set->issuer, state.issuers);
}

}  // namespace

bool may_keep_session(const Rights& rights, SessionId session, const Locks& locks,
                      const Keys& keys) {
    const auto may_hold = [&](const auto& held) {
        return rights.allows(Realm::locks, verb::acquire, held.first);
    };
    const auto may_write = [&](std::string_view key) {
        return rights.allows(Realm::config, verb::write, key);
    };
    return rights.allows({.kind = Permission::Kind::sessions}) &&
           std::ranges::all_of(locks.claim_of(session).held, may_hold) &&
           std::ranges::all_of(keys.names_of(session), may_write);
}

bool may_keep_waiting(const AccessState& access, const Waiter& waiter) {
    const auto rights = access.rights_of(waiter.caller);
    return rights != nullptr &&
           (rights->id() == waiter.identity || waiter.identity == anonymous_id) &&
           rights->allows(Realm::locks, verb::acquire, waiter.lock);
}

std::vector<IdentityId> identities_that_lost_credentials(const AccessState& before,
                                                         const AccessState& after) {
    std::vector<IdentityId> identities;
    for (const auto& [id, rights] : before.rights) {
        if (after.has_credentials(id)) continue;
        if (before.has_credentials(id) || !after.rights.contains(id)) identities.push_back(id);
    }
    return identities;
}

std::vector<SessionId> revoked_sessions(const AccessState& before, const AccessState& after,
                                        const ChangeAccess& command, const Sessions& sessions,
                                        const Locks& locks, const Keys& keys) {
    // A session does not record which credential opened it, so all sessions of the identity are
    // revoked.
    std::set<IdentityId> lost_credential;
    if (command.now)
        lost_credential = identities_with_revoked_credential(before, after, command.change);
    std::vector<SessionId> revoked;
    for (const auto& [owner, old_rights] : before.rights) {
        const auto new_rights = after.rights_of(owner);
        const bool loses_all = new_rights == nullptr || lost_credential.contains(owner);
        if (!loses_all && (new_rights == old_rights || (owner == anonymous_id && !command.now)))
            continue;
        for (const SessionId id : sessions.of(owner, 0, SIZE_MAX)) {
            if (loses_all || !may_keep_session(*new_rights, id, locks, keys)) revoked.push_back(id);
        }
    }
    std::ranges::sort(revoked);
    return revoked;
}

Outcome AccessEnforcer::change(Step& step, const ChangeAccess& command) {
    const Ptr<AccessState> before = registry_.state();
    if (step.spares_room && step.level >= one_holder_level && needs_space(command.change, *before))
        return StorageFull{};
    Outcome outcome = registry_.change(step, command);
    auto* changed = std::get_if<AccessChanged>(&outcome);
    if (changed == nullptr) return outcome;
    // Sign-ins are frequent, and take something away only if they change a person.
    if (std::holds_alternative<SignIn>(command.change) &&
        before->rights.is_copy_of(registry_.state()->rights)) {
        return outcome;
    }
    std::vector<SessionId> revoked;
    if (command.now || step.level >= one_holder_level)
        revoked = revoked_sessions(*before, *registry_.state(), command, sessions_, locks_, keys_);
    changed->sessions_ended = enforce(step, *before, std::move(revoked), command.intervention);
    return outcome;
}

void AccessEnforcer::expire_tokens(Step& step) {
    const Ptr<AccessState> before = registry_.state();
    if (!registry_.expire(step)) return;
    std::vector<SessionId> revoked;
    for (const IdentityId person : before->rights.keys_missing_in(registry_.state()->rights)) {
        for (const SessionId id : sessions_.of(person, 0, SIZE_MAX)) revoked.push_back(id);
    }
    enforce(step, *before, std::move(revoked), {});
}

void AccessEnforcer::on_upgrade(Step& step) {
    cleanup_.revoke(step, orphaned_sessions(sessions_.owners()), {}, {});
}

// Returns how many sessions it has revoked.
std::size_t AccessEnforcer::enforce(Step& step, const AccessState& before,
                                    std::vector<SessionId> revoked,
                                    const Intervention& intervention) {
    if (step.level >= tenant_level) {
        const auto owners = identities_that_lost_credentials(before, *registry_.state());
        for (const SessionId id : orphaned_sessions(owners)) revoked.push_back(id);
        std::ranges::sort(revoked);
        revoked.erase(std::unique(revoked.begin(), revoked.end()), revoked.end());
    }
    cleanup_.revoke(step, revoked, intervention, end_forbidden_waits(step, before));
    return revoked.size();
}

// Returns the locks whose queues have changed.
Locks::Names AccessEnforcer::end_forbidden_waits(Step& step, const AccessState& before) {
    Locks::Names touched;
    if (!locks_.has_waiters()) return touched;
    const AccessState& access = *registry_.state();
    std::set<IdentityId> affected = identities_that_may_have_lost_access(before, access);
    std::erase_if(affected, [&step](IdentityId id) { return step.usage->of(id).waits == 0; });
    if (affected.empty()) return touched;
    const auto stays = [&](const Waiter& waiter) {
        return !affected.contains(waiter.identity) || may_keep_waiting(access, waiter);
    };
    locks_.end_waits(step, stays, touched);
    return touched;
}

// No client can end these sessions any more, and they would never expire.
std::vector<SessionId> AccessEnforcer::orphaned_sessions(std::span<const IdentityId> owners) const {
    std::vector<SessionId> orphaned;
    for (const IdentityId owner : owners) {
        if (registry_.state()->has_credentials(owner)) continue;
        for (const SessionId id : sessions_.of(owner, 0, SIZE_MAX)) {
            if (!sessions_.at(id).has_ttl()) orphaned.push_back(id);
        }
    }
    return orphaned;
}

void AccessEnforcer::check_invariants(FormatLevel level) const {
    const AccessState& access = *registry_.state();
    if (!access.is_on()) return;
    for (const auto& waiter : locks_.waiters()) {
        invariant(may_keep_waiting(access, *waiter), "no wait outlives its right");
    }
    invariant(level < tenant_level || orphaned_sessions(sessions_.owners()).empty(),
              "no session without a TTL outlives the credentials of its owner");
}

}  // namespace gavel::statemachine
