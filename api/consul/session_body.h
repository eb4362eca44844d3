#pragma once

#include "api/consul/answers.h"
#include "base/result.h"
#include "statemachine/commands.h"

namespace gavel::api::consul {

// The body of PUT /v1/session/create. `status` names the nodes.
Result<statemachine::OpenSession, Refusal> read_session(const Call& call,
                                                        const core::Status& status);

}  // namespace gavel::api::consul
