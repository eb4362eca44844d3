#pragma once

#include <string>
#include <vector>

#include "api/call.h"
#include "core/gateway.h"

// These functions report the findings of `gavel doctor`, as far as one member can see them, and the
// alarms of access control.
namespace gavel::api {

// Returns the document of GET /v1/health for a member that has a state. No field changes merely
// because time passes, so the notification stream can send it only when it differs.
std::string health_json(const Call& call, const core::Status& status);

// Returns the name of a member whose peer port other machines can reach without TLS, which bypasses
// access control. The result is empty if there is none.
std::string first_unprotected_member(const core::Status& status, bool peers_need_tls);

// Returns the alarms for settings that leave the cluster open although access control is enabled.
std::vector<Alarm> access_alarms(const statemachine::Ptr<statemachine::AccessState>& access_state,
                                 const core::Status& status, bool peers_need_tls);

}  // namespace gavel::api
