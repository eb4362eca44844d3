#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "statemachine/access/access_state.h"

// Reports the permissions that a recovery would restore, although the old cluster may have revoked
// them later.
namespace gavel::daemon {

// Returns a paragraph of the report, or an empty string if access control is disabled.
std::string access_report_text(const statemachine::AccessState& access_state);
// Adds nothing if access control is disabled.
void add_access_report(const statemachine::AccessState& access_state, nlohmann::json& report);

}  // namespace gavel::daemon
