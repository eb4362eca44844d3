#pragma once

#include "api/call.h"
#include "api/write/deduplication.h"
#include "statemachine/commands.h"

// Below level 9, only the forced release of a lock can ask a holder to stop. These functions build
// the other interventions from that command, so that they are safe before an upgrade is finalised.
// Each takes the command of level 9, and passes its outcome to `finish`.
namespace gavel::api::level_8 {

void end_session(const CallPtr& call, statemachine::EndSession command, Finish finish);
void change_access(const CallPtr& call, const statemachine::ChangeAccess& command, Finish finish);

}  // namespace gavel::api::level_8
