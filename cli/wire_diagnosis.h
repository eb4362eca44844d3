#pragma once

#include <string>
#include <vector>

#include "cli/diagnosis.h"
#include "cli/survey.h"

namespace gavel::cli {

// Which step comes next on the way to TLS or to another CA, and whom it would cut off. Pure.
// Somebody must have answered.
std::vector<Finding> diagnose_wires(const Survey& survey);

// diagnose_wires() says more of it.
bool is_alarm_of_plain(const std::string& alarm);

}  // namespace gavel::cli
