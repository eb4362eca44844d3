#pragma once

#include <optional>

#include "cli/client/failure.h"
#include "cli/context.h"
#include "cli/import/plan.h"

namespace gavel::cli {

// Compares the plan with the cluster's keys, and removes those that are unchanged or cannot be
// replaced.
std::optional<Failure> compare_with_cluster(const Context& context, ImportPlan& plan,
                                            const ImportRules& rules);

}  // namespace gavel::cli
