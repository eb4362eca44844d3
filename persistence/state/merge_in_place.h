#pragma once

#include <cstdint>

#include "persistence/state/row_chain.h"
#include "persistence/state/work_meter.h"

namespace gavel::persistence {

// Performs one step of an in-place merge, which merges all files without needing space for a second
// copy of the state. It starts such a merge or continues the current one. The step consumes about
// `bytes` of input, and at least one row. The chain's next sweep frees that input.
//
// Returns false if these files cannot be merged in place. A step that throws leaves the chain
// unchanged. No other merge may be running.
bool merge_step_in_place(RowFolder& folder, const Seal& seal, RowChain& chain, std::uint64_t bytes,
                         const YieldHook& yield);

}  // namespace gavel::persistence
