#pragma once

#include "api/call.h"
#include "api/consul/agent.h"

namespace gavel::api::consul {

// Returns the caller of an admitted request as the agent knows it. It first drops the registrations
// of removed identities, so that no request sees them or is limited by them.
Agent::Registrant prepare_registrant(const Call& call);

}  // namespace gavel::api::consul
