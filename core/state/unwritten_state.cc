#include "core/state/unwritten_state.h"

#include <variant>

namespace gavel::core {

void UnwrittenState::add(std::vector<statemachine::Row>&& rows, std::uint64_t cost, Turn& turn) {
    cost_ += cost;
    for (auto& row : rows) {
        const auto* change = std::get_if<statemachine::Ptr<statemachine::Change>>(&row.value);
        if (change != nullptr) turn.changes.push_back(*change);
        if (row.key.table == statemachine::Table::schemas) turn.schemas_changed = true;
        dirty_->mark(std::move(row));
    }
}

StateBatch UnwrittenState::take_batch(const statemachine::Machine& machine) {
    dirty_->merge_latest();
    StateBatch batch{.globals = machine.globals(), .bytes = dirty_->bytes()};
    batch.rows = dirty_->take();
    cost_ = 0;
    return batch;
}

StateBatch UnwrittenState::take_whole(const statemachine::Machine& machine) {
    StateBatch batch = take_batch(machine);
    batch.is_whole = true;
    batch.rows = {};
    for (auto& row : machine.unsorted_rows()) batch.rows.push_back(std::move(row));
    return batch;
}

}  // namespace gavel::core
