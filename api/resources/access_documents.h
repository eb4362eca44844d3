#pragma once

#include <string>
#include <vector>

#include "api/call.h"
#include "statemachine/access/changes.h"

namespace gavel::api {

// Applies the change to the object that the call's path names, with the call's preconditions and
// its parameters `now` and `ask_first`, and responds. The response lists an issuer's
// `ignored_keys`.
void change_access(const CallPtr& call, statemachine::AccessChange change,
                   std::vector<std::string> ignored_keys = {});

}  // namespace gavel::api
