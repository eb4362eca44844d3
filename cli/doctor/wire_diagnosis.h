#pragma once

#include <string>
#include <vector>

#include "cli/doctor/diagnosis.h"
#include "cli/doctor/survey.h"

namespace gavel::cli {

// Which step comes next on the way to TLS or to another CA, and whom it would cut off. Pure.
// Somebody must have answered.
std::vector<Finding> diagnose_wires(const Survey& survey);

// Something listens there, and its TLS does not fit that of this tool.
inline bool is_mismatched(const Asked& asked) { return asked.mismatch != Failure::Mismatch::none; }
inline constexpr const char* advice_on_mismatch =
    "Check the endpoint's scheme, --ca and --cert. The member's certificate must be valid for the "
    "host in the endpoint and in its --advertise. Renew an expired certificate with gavel cert "
    "member NAME --renew.";

}  // namespace gavel::cli
