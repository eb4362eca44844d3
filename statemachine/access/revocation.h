#pragma once

#include <vector>

#include "statemachine/access/access_state.h"
#include "statemachine/commands.h"
#include "statemachine/keys/keys.h"
#include "statemachine/locks/locks.h"
#include "statemachine/sessions.h"

// These functions find the sessions and lock waits that a change of access control revokes.
namespace gavel::statemachine {

// Returns whether these rights would allow opening the session and obtaining its locks and keys.
bool may_keep_session(const Rights& rights, SessionId session, const Locks& locks,
                      const Keys& keys);

// Returns whether the waiter may still be granted its lock.
bool may_keep_waiting(const AccessState& access, const Waiter& waiter);

// Returns the identities that were removed or lost their last credential, in order of their IDs.
std::vector<IdentityId> identities_that_lost_credentials(const AccessState& before,
                                                         const AccessState& after);

// Returns the sessions that a change with ChangeAccess::now ends, in order of their IDs. These are
// the sessions of an identity that was removed or that lost a token or certificate. If an
// identity's rights have changed, they also include each session that may_keep_session() rejects.
std::vector<SessionId> revoked_sessions(const AccessState& before, const AccessState& after,
                                        const AccessChange& change, const Sessions& sessions,
                                        const Locks& locks, const Keys& keys);

}  // namespace gavel::statemachine
