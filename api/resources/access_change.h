#pragma once

#include "api/call.h"
#include "statemachine/access/changes.h"

namespace gavel::api {

// Sets or removes what the call's path names, on its conditions and with its `now`, and answers.
void change_access(const CallPtr& call, statemachine::AccessChange change);

}  // namespace gavel::api
