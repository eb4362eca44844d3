#pragma once

#include <optional>

#include "api/call.h"
#include "api/problem.h"
#include "api/route.h"

namespace gavel::api {

// Reads If-Match and If-None-Match.
Result<statemachine::Precondition, Problem> precondition_of(const Call& call);

// Rejects a write with a precondition or lock header that its route does not support, because the
// client would otherwise believe that the condition was enforced.
std::optional<Problem> reject_unsupported_preconditions(const Call& call, const Route& route);

// Calls the route's handler, unless the write has "If-Match: *" and there is nothing to replace.
void dispatch_to_handler(const CallPtr& call, const Route& route);

}  // namespace gavel::api
