#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "core/state/dirty_rows.h"
#include "core/turn.h"
#include "statemachine/machine.h"

namespace gavel::core {

// One commit of the state: the rows that changed since the last batch, and the matching globals.
struct StateBatch {
    RowBlocks rows{};  // Each key occurs once. The rows are not sorted.
    statemachine::Globals globals{};
    std::uint64_t bytes{};  // The commit rewrites about so many bytes of pages.
    bool is_whole{};        // The batch has all rows, changed or not.
};

// Collects what was executed since the state was last handed to its writer. Owned by Core and used
// only on its thread.
class UnwrittenState {
public:
    UnwrittenState(std::unique_ptr<DirtyRows> rows, std::uint64_t cost)
        : dirty_(std::move(rows)), cost_(cost) {}

    // Takes over the rows of one command, and announces its changes in the turn.
    void add(std::vector<statemachine::Row>&& rows, std::uint64_t cost, Turn& turn);
    void merge() { dirty_->merge_latest(); }  // Until then a row may be counted twice.

    StateBatch take_batch(const statemachine::Machine& machine);
    StateBatch take_whole(const statemachine::Machine& machine);

    std::uint64_t cost() const { return cost_; }
    std::size_t row_count() const { return dirty_->size(); }
    std::uint64_t bytes() const { return dirty_->bytes(); }

private:
    std::unique_ptr<DirtyRows> dirty_;
    std::uint64_t cost_;
};

}  // namespace gavel::core
