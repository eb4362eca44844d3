#pragma once

#include <vector>

#include "cli/survey/survey.h"
#include "doctor/health_check.h"

namespace gavel::cli {

using doctor::Finding;

// Reports which restarts are waiting and for whom, and why one has failed. The function is pure. At
// least one member must have responded.
std::vector<Finding> diagnose_restarts(const Survey& survey);

}  // namespace gavel::cli
