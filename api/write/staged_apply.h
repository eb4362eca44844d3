#pragma once

#include "api/call.h"
#include "api/write/deduplication.h"
#include "statemachine/commands.h"

// An apply may be much larger than a command. Its puts are then replicated in parts, between which
// the commands of other clients run, and one last command makes all changes at once.
namespace gavel::api {

bool needs_staging(const statemachine::Command& command);

// Takes the place of submit_once() for a command that needs staging.
void submit_in_parts(const CallPtr& call, const statemachine::Command& command, Finish finish);

}  // namespace gavel::api
