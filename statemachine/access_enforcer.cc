#include "statemachine/access_enforcer.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <utility>
#include <variant>

#include "base/invariant.h"
#include "statemachine/access/revocation.h"

namespace gavel::statemachine {
namespace {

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

}  // namespace

Outcome AccessEnforcer::change(Step& step, const ChangeAccess& command) {
    const Ptr<AccessState> before = registry_.state();
    Outcome outcome = registry_.change(step, command);
    auto* changed = std::get_if<AccessChanged>(&outcome);
    // Sign-ins are frequent, and never take anything away.
    if (changed == nullptr || std::holds_alternative<SignIn>(command.change)) return outcome;
    std::vector<SessionId> revoked;
    if (command.now) {
        revoked =
            revoked_sessions(*before, *registry_.state(), command.change, sessions_, locks_, keys_);
    }
    changed->sessions_ended = enforce(step, *before, std::move(revoked));
    return outcome;
}

void AccessEnforcer::expire_tokens(Step& step) {
    const Ptr<AccessState> before = registry_.state();
    if (registry_.expire(step)) enforce(step, *before, {});
}

void AccessEnforcer::on_upgrade(Step& step) {
    cleanup_.expire_all(step, orphaned_sessions(sessions_.owners()), {});
}

// Returns how many sessions have expired.
std::size_t AccessEnforcer::enforce(Step& step, const AccessState& before,
                                    std::vector<SessionId> revoked) {
    if (step.level >= tenant_level) {
        const auto owners = identities_that_lost_credentials(before, *registry_.state());
        for (const SessionId id : orphaned_sessions(owners)) revoked.push_back(id);
        std::ranges::sort(revoked);
        revoked.erase(std::unique(revoked.begin(), revoked.end()), revoked.end());
    }
    cleanup_.expire_all(step, revoked, end_forbidden_waits(step, before));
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
