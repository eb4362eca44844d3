#pragma once

#include <functional>
#include <vector>

#include "core/state/row_blocks.h"

namespace gavel::daemon {

// Returns the rows of a commit, sorted by key. `between` is called after each small step.
std::vector<statemachine::Row> sort_rows(core::RowBlocks blocks,
                                         const std::function<void()>& between);

}  // namespace gavel::daemon
