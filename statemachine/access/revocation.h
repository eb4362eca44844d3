#pragma once

#include <vector>

#include "statemachine/access/access_state.h"
#include "statemachine/commands.h"
#include "statemachine/keys/keys.h"
#include "statemachine/locks/locks.h"
#include "statemachine/sessions.h"

// What a change of access leaves without a right.
namespace gavel::statemachine {

// Whether these rights could have opened the session, and got its locks and keys.
bool may_keep(const Rights& rights, SessionId session, const Locks& locks, const Keys& keys);

// Whether the wait may still become a grant.
bool may_go_on(const AccessBook& book, const Waiter& waiter);

// The sessions that `now` ends, in order. Those of a removed identity, token or certificate go. So
// does a session of an identity whose rights have changed, if it has a lock or a key that it could
// not get again, or could not be opened again.
std::vector<SessionId> outlawed_sessions(const AccessBook& before, const AccessBook& after,
                                         const AccessChange& change, const Sessions& sessions,
                                         const Locks& locks, const Keys& keys);

}  // namespace gavel::statemachine
