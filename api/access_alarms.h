#pragma once

#include <string>
#include <vector>

#include "core/gateway.h"

namespace gavel::api {

// A member that other machines reach without TLS, so around access control. Empty: there is none.
std::string plain_member_elsewhere(const core::Status& status, bool peers_need_tls);

// What leaves access control open although it is on.
std::vector<Alarm> access_alarms(const statemachine::Ptr<statemachine::AccessBook>& book,
                                 const core::Status& status, bool peers_need_tls);

}  // namespace gavel::api
