#include "statemachine/access/revocation.h"

#include <algorithm>
#include <optional>
#include <variant>

namespace gavel::statemachine {

bool may_keep(const Rights& rights, SessionId session, const Locks& locks, const Keys& keys) {
    const auto may_hold = [&](const auto& held) {
        return rights.allows(Realm::locks, verb::acquire, held.first);
    };
    const auto may_write = [&](std::string_view key) {
        return rights.allows(Realm::config, verb::write, key);
    };
    return rights.allows({.kind = Need::Kind::sessions}) &&
           std::ranges::all_of(locks.claim_of(session).held, may_hold) &&
           std::ranges::all_of(keys.names_of(session), may_write);
}

bool may_go_on(const AccessBook& book, const Waiter& waiter) {
    const auto rights = book.rights_of(waiter.caller);
    return rights != nullptr &&
           (rights->id() == waiter.identity || waiter.identity == anonymous_id) &&
           rights->allows(Realm::locks, verb::acquire, waiter.lock);
}

std::vector<SessionId> outlawed_sessions(const AccessBook& before, const AccessBook& after,
                                         const AccessChange& change, const Sessions& sessions,
                                         const Locks& locks, const Keys& keys) {
    // A session does not know which proof opened it.
    Ptr<Rights> of_lost_proof;
    if (const auto* removed = std::get_if<RemoveToken>(&change)) {
        of_lost_proof = before.rights_of({.by = Caller::By::token, .token = removed->id});
    }
    if (const auto* set = std::get_if<SetIdentity>(&change)) {
        const auto had = before.rights_of_name(set->identity.name);
        const auto is_gone = [&](const auto& name) { return !after.certificates.contains(name); };
        if (had && std::ranges::any_of(had->identity().certificates, is_gone)) of_lost_proof = had;
    }
    std::vector<SessionId> outlawed;
    for (const auto& [id, session] : sessions.all()) {
        const auto had = before.rights_of(session->owner);
        if (had == nullptr) continue;
        const auto has = after.rights_of(session->owner);
        if (has == nullptr || had == of_lost_proof ||
            (has != had && !may_keep(*has, id, locks, keys))) {
            outlawed.push_back(id);
        }
    }
    return outlawed;
}

}  // namespace gavel::statemachine
