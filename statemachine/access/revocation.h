#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "statemachine/access/access_state.h"
#include "statemachine/access/registry.h"
#include "statemachine/commands.h"
#include "statemachine/keys/keys.h"
#include "statemachine/locks/locks.h"
#include "statemachine/session_cleanup.h"
#include "statemachine/sessions.h"
#include "statemachine/step.h"

// This header finds and ends the sessions and lock waits that a change of access control revokes.
namespace gavel::statemachine {

// Returns whether these rights would allow opening the session and obtaining its locks and keys.
bool may_keep_session(const Rights& rights, SessionId session, const Locks& locks,
                      const Keys& keys);

// Returns whether the waiter may still be granted its lock.
bool may_keep_waiting(const AccessState& access, const Waiter& waiter);

// Returns the identities that were removed or lost their last credential, in order of their IDs.
std::vector<IdentityId> identities_that_lost_credentials(const AccessState& before,
                                                         const AccessState& after);

// Returns the sessions that a change revokes, in order of their IDs: those of an identity that was
// removed, and those that may_keep_session() rejects under an identity's new rights. Only with
// ChangeAccess::now does it revoke anonymous sessions, which an identity may have taken over, and
// those of an identity that lost a token or a certificate, which may have others.
std::vector<SessionId> revoked_sessions(const AccessState& before, const AccessState& after,
                                        const ChangeAccess& command, const Sessions& sessions,
                                        const Locks& locks, const Keys& keys);

// Applies changes of access control, and ends the lock waits and sessions that they revoke. No wait
// outlives its permission, so a grant needs no check of its own. Revoked sessions are
// dismissed or expire, with their lock-delay, because their clients may still rely on their locks.
// Machine owns it.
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
    std::size_t enforce(Step& step, const AccessState& before, std::vector<SessionId> revoked,
                        const Intervention& intervention);
    Locks::Names end_forbidden_waits(Step& step, const AccessState& before);
    std::vector<SessionId> orphaned_sessions(std::span<const IdentityId> owners) const;

    AccessRegistry& registry_;
    const Sessions& sessions_;
    Locks& locks_;
    const Keys& keys_;
    SessionCleanup& cleanup_;
};

}  // namespace gavel::statemachine
