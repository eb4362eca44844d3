#pragma once

#include <cstdint>

#include "persistence/state/row_chain.h"
#include "persistence/state/work_meter.h"

namespace gavel::persistence {

// A step of a merge of all files that needs no room for the state once more. It begins such a
// merge, or goes on with the chain's. It passes `bytes` of the files, and one name at least. The
// chain's next sweep frees what it has passed. False: these files cannot be merged so.
//
// A step that throws leaves the chain as it was. No other merge may be under way.
bool merge_a_step_in_place(RowFolder& folder, const Seal& seal, RowChain& chain,
                           std::uint64_t bytes, const Between& between);

}  // namespace gavel::persistence
