#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "statemachine/access/access_state.h"
#include "statemachine/access/registry.h"
#include "statemachine/commands.h"
#include "statemachine/session_cleanup.h"
#include "statemachine/step.h"

namespace gavel::statemachine {

// Applies changes of access control, and ends the lock waits and sessions that they revoke. No wait
// outlives its permission, so a grant needs no check of its own. Revoked sessions expire, with
// their lock-delay, because their clients may still rely on their locks. Machine owns it.
class AccessEnforcer {
public:
    AccessEnforcer(AccessRegistry& registry, const Sessions& sessions, Locks& locks,
                   const Keys& keys, SessionCleanup& cleanup)
        : registry_(registry), sessions_(sessions), locks_(locks), keys_(keys), cleanup_(cleanup) {}

    Outcome change(Step& step, const ChangeAccess& command);
    void expire_tokens(Step& step);
    // Expires the sessions without a TTL whose owners lost their credentials below level 8.
    void on_upgrade(Step& step);

    void check_invariants(FormatLevel level) const;

private:
    std::size_t enforce(Step& step, const AccessState& before, std::vector<SessionId> revoked);
    Locks::Names end_forbidden_waits(Step& step, const AccessState& before);
    std::vector<SessionId> orphaned_sessions(std::span<const IdentityId> owners) const;

    AccessRegistry& registry_;
    const Sessions& sessions_;
    Locks& locks_;
    const Keys& keys_;
    SessionCleanup& cleanup_;
};

}  // namespace gavel::statemachine
