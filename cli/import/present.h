#pragma once

#include <optional>

#include "cli/context.h"
#include "cli/client/failure.h"
#include "cli/import/plan.h"

namespace gavel::cli {

// Compares the plan with what the cluster has. Keys that are there as they are leave it.
std::optional<Failure> take_out_present(const Context& context, ImportPlan& plan,
                                        const ImportRules& rules);

}  // namespace gavel::cli
