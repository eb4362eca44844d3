#pragma once

#include <vector>

#include "cli/doctor/diagnosis.h"

namespace gavel::cli {

// Whose restart waits, for whom, and why one has ended. Pure; somebody must have answered.
std::vector<Finding> diagnose_restarts(const Survey& survey);

}  // namespace gavel::cli
