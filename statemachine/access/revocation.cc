#include "statemachine/access/revocation.h"

#include <algorithm>
#include <set>
#include <variant>

namespace gavel::statemachine {
namespace {

// Returns the identities from which the change took a token or a certificate.
std::set<IdentityId> identities_with_revoked_credential(const AccessState& before,
                                                        const AccessState& after,
                                                        const AccessChange& change) {
    std::set<IdentityId> identities;
    if (const auto* removed = std::get_if<RemoveToken>(&change)) {
        identities.insert(before.index_key_of(*before.token(removed->id)).identity);
    } else if (const auto* set = std::get_if<SetIdentity>(&change)) {
        const auto old_rights = before.rights_of_name(set->identity.name);
        const auto is_removed = [&](const auto& name) {
            return !after.certificates.contains(name);
        };
        if (old_rights && std::ranges::any_of(old_rights->identity().certificates, is_removed))
            identities.insert(old_rights->id());
    } else if (std::holds_alternative<SetIssuer>(change) ||
               std::holds_alternative<RemoveIssuer>(change)) {
        for (const auto& entry : before.tokens_by_identity) {
            if (!after.tokens.contains(entry.first.token)) identities.insert(entry.first.identity);
        }
    }
    return identities;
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
                                        const AccessChange& change, const Sessions& sessions,
                                        const Locks& locks, const Keys& keys) {
    // A session does not record which credential opened it, so all sessions of the identity are
    // revoked.
    const auto lost_credential = identities_with_revoked_credential(before, after, change);
    std::vector<SessionId> revoked;
    for (const auto& [id, session] : sessions.all()) {
        const auto old_rights = before.rights_of(session->owner);
        if (old_rights == nullptr) continue;
        const auto new_rights = after.rights_of(session->owner);
        if (new_rights == nullptr || lost_credential.contains(session->owner) ||
            (new_rights != old_rights && !may_keep_session(*new_rights, id, locks, keys))) {
            revoked.push_back(id);
        }
    }
    return revoked;
}

}  // namespace gavel::statemachine
