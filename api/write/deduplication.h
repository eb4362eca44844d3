#pragma once

#include <functional>
#include <optional>

#include "api/call.h"
#include "api/problem.h"
#include "statemachine/commands.h"

// Stage 3 of a write (see write.h) submits the command under the request's Idempotency-Key. The
// state machine stores the first outcome under that key, and returns it to every retry. All
// callbacks run on the call's HTTP thread.
namespace gavel::api {

// Responds to the outcome of a command.
using Finish = std::function<void(const CallPtr& call, const core::Executed& executed)>;

// The router calls this before the handler, so that whether a request is well-formed does not
// depend on the state.
std::optional<Problem> validate_idempotency_key(const Call& call);

// Stores a hash of the request in the call. A key may be reused only with the same hash.
void record_fingerprint(Call& call, const statemachine::Command& command);

// Submits the command under the call's idempotency key, if it has one. It responds to a failure or
// a denial itself, and passes every other outcome to `finish`.
void submit_once(const CallPtr& call, statemachine::Command command, Finish finish);

// Submits a further command of the same call. It has no idempotency key, because the key belongs to
// the first command. Its failure is not the call's failure, so `finish` receives that, too.
using FinishFollowUp = std::function<void(const CallPtr& call, const core::SubmitResult& result)>;
void submit_follow_up(const CallPtr& call, statemachine::Command command, FinishFollowUp finish);

// Responds with `violation`, unless the request was executed earlier under another schema. In that
// case `finish` receives the first outcome. The command is never executed now.
void reject_unless_repeated(const CallPtr& call, const statemachine::Command& command,
                            const Problem& violation, const Finish& finish);

// Passes the first outcome to `finish` if the request was executed earlier, and otherwise calls
// `proceed`. A handler needs this if it inspects the state before it builds its command, because
// that state is no longer the one that the first attempt saw.
void respond_if_repeated(const CallPtr& call, Finish finish,
                         std::function<void(const CallPtr&)> proceed);

}  // namespace gavel::api
