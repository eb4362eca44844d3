#pragma once

#include "api/call.h"
#include "api/write/deduplication.h"
#include "statemachine/commands.h"
#include "statemachine/machine.h"

// The write path. A handler parses its request into a command and calls execute(), which passes the
// command through three stages on the call's HTTP thread:
//
//   1. Authorisation (api/access/authorisation.h): may the caller do this?
//   2. Schema validation (validation.h): do the values that it stores match their schemas?
//   3. Deduplication (deduplication.h): the command is submitted under its Idempotency-Key.
//
// This member's state may lag, so the state machine has the last word in each stage. It authorises
// the caller again, checks that the same schemas still apply, and recognises the idempotency key.
namespace gavel::api {

// Executes the command. The stages respond to failures, denials and schema violations, and `finish`
// responds to every other outcome.
void execute(const CallPtr& call, statemachine::Command command, Finish finish);

// This is the dry run of a command on keys. It passes through the same stages, and then runs the
// command's own code on the current state without changing it. `finish` receives the outcome
// and the events.
using FinishPreview =
    std::function<void(const CallPtr& call, const statemachine::Applied& applied)>;
void preview(const CallPtr& call, statemachine::Command command, FinishPreview finish);

// These serve a handler that can build its response from the outcome alone.
using Render = Response (*)(const Call& call, const core::Executed& executed);
Finish finish_with(Render render);
void execute(const CallPtr& call, statemachine::Command command, Render render);

}  // namespace gavel::api
