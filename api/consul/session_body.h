#pragma once

#include "api/consul/responses.h"
#include "base/result.h"
#include "statemachine/commands.h"

namespace gavel::api::consul {

// Parses the body of PUT /v1/session/create. `status` provides the node names.
Result<statemachine::OpenSession, ErrorReply> parse_session_body(const Call& call,
                                                                 const core::Status& status);

}  // namespace gavel::api::consul
