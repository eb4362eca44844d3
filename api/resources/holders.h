#pragma once

#include <optional>
#include <string_view>

#include "api/call.h"
#include "api/json/json.h"
#include "api/problem.h"
#include "base/result.h"
#include "statemachine/commands.h"
#include "statemachine/state.h"
#include "statemachine/types.h"

// The handlers of locks, sessions and access control share these functions. They describe the
// holders of locks, renew and end their sessions, and read the requests by which a third party
// stops them.
namespace gavel::api {

// Writes the details into the open object of a holder or a waiter.
void write_lock_details(JsonWriter& json, const statemachine::LockDetails& details);

// Writes nothing unless an operator has asked the session to release its locks.
void write_dismissal(JsonWriter& json, const statemachine::Session& session);

// Reads `ask_first`, and who intervenes and why: from the parameters `author` and `reason`, or else
// from the headers Gavel-Author and Gavel-Reason.
Result<statemachine::Intervention, Problem> intervention_of(const Call& call);
// The same for a request that needs `force=true`. Returns nothing without that.
Result<std::optional<statemachine::Intervention>, Problem> forced_intervention_of(const Call& call);

// Renews the session at the leader. It responds to a failure or a denial itself, and otherwise
// calls `then` on the HTTP thread.
void renew_lease(const CallPtr& call, statemachine::SessionId id,
                 void (*then)(const CallPtr&, statemachine::SessionId, const core::KeptAlive&));

// Ending a session that holds much takes several commands. This submits those after `executed`, and
// calls `then` with the last applied revision. If one fails, the leader finishes the rest.
void finish_ending(const CallPtr& call, statemachine::SessionId id, const core::Executed& executed,
                   void (*then)(const CallPtr&, statemachine::Revision applied));

// Says that the holders were asked to stop, and still have their locks.
Response asked_response(const core::Executed& executed);

}  // namespace gavel::api
