#pragma once

#include <functional>
#include <vector>

#include "core/state/row_blocks.h"

namespace gavel::daemon {

// The rows of a commit, sorted by their keys. `between` is called after each small step.
std::vector<statemachine::Row> in_order(core::RowBlocks pile, const std::function<void()>& between);

}  // namespace gavel::daemon
