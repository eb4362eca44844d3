#pragma once

#include <string>
#include <vector>

#include "cli/survey/survey.h"
#include "doctor/health_check.h"

namespace gavel::cli {

using doctor::Finding;
using doctor::Margin;

Margin margin_of(const Survey& survey);

// Pure: the same survey has the same findings, the worst first. Somebody must have answered.
std::vector<Finding> diagnose(const Survey& survey);

// Whether asking again in a moment may show something else: an election passes.
bool is_passing(const std::vector<Finding>& findings);
// Whether a member that does not answer was heard from so lately that nobody can tell yet whether
// it has ended, or is only out of reach from here.
bool may_have_ended(const Survey& survey);
bool is_healthy(const std::vector<Finding>& findings);

}  // namespace gavel::cli
