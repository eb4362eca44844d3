#pragma once

#include <string>
#include <vector>

#include "cli/survey/survey.h"
#include "doctor/health_check.h"

// These functions diagnose the procedures that take several steps: a change of the TLS settings,
// and a rolling restart.
namespace gavel::cli {

using doctor::Finding;

// Finds the next step in enabling TLS or rotating a CA, and who it would disconnect. The function
// is pure. At least one member must have responded.
std::vector<Finding> diagnose_tls(const Survey& survey);

// Returns whether a server listens there whose TLS settings do not match those of this tool.
inline bool is_mismatched(const Asked& asked) { return asked.mismatch != Failure::Mismatch::none; }
inline constexpr const char* advice_on_mismatch =
    "Check the endpoint's scheme, --ca and --cert. The member's certificate must be valid for the "
    "host in the endpoint and in its --advertise. Renew an expired certificate with gavel cert "
    "member NAME --renew.";

// Reports which restarts are waiting and for whom, and why one has failed. The function is pure. At
// least one member must have responded.
std::vector<Finding> diagnose_restarts(const Survey& survey);

}  // namespace gavel::cli
