#pragma once

#include "api/call.h"
#include "statemachine/access/changes.h"

namespace gavel::api {

// Applies the change to the object that the call's path names, with the call's preconditions and
// its parameter `now`, and responds.
void change_access(const CallPtr& call, statemachine::AccessChange change);

}  // namespace gavel::api
