#pragma once

#include <string>
#include <vector>

#include "core/gateway.h"

namespace gavel::api {

// Returns the name of a member whose peer port other machines can reach without TLS, which bypasses
// access control. The result is empty if there is none.
std::string first_unprotected_member(const core::Status& status, bool peers_need_tls);

// Returns the alarms for settings that leave the cluster open although access control is enabled.
std::vector<Alarm> access_alarms(const statemachine::Ptr<statemachine::AccessState>& access_state,
                                 const core::Status& status, bool peers_need_tls);

}  // namespace gavel::api
