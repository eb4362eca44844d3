#include "core/dirty_rows.h"

#include <utility>
#include <variant>

#include "base/hash.h"
#include "core/row_room.h"

namespace gavel::core {

void DirtyRows::mark(statemachine::Row row) {
    const auto is_gone = [](const statemachine::Row& one) {
        return std::holds_alternative<std::monostate>(one.value);
    };
    rows_.push_back(std::move(row));
    const auto [place, is_new] = places_.insert(place_of(rows_.size() - 1));
    statemachine::Row& kept = rows_[place->at];
    if (!is_new) {
        // These rows are written once. One that is dropped before it was ever handed over needs no
        // write at all.
        const bool is_written_once = kept.key.table == statemachine::Table::history ||
                                     kept.key.table == statemachine::Table::versions;
        const bool needs_no_write = is_written_once && is_gone(rows_.back()) && !is_gone(kept);
        bytes_ -= room_to_commit(kept.key, kept.value);
        kept.value = std::move(rows_.back().value);
        rows_.pop_back();
        if (needs_no_write) return drop(place->at);
    }
    bytes_ += room_to_commit(kept.key, kept.value);
}

std::vector<statemachine::Row> DirtyRows::take() {
    auto taken = std::exchange(rows_, {});
    rows_.reserve(taken.size());
    places_.clear();
    bytes_ = 0;
    return taken;
}

DirtyRows::Place DirtyRows::place_of(std::size_t at) const {
    const statemachine::RowKey& key = rows_[at].key;
    return {hash64(key.key, static_cast<std::uint64_t>(key.table)), at};
}

void DirtyRows::drop(std::size_t at) {
    const std::size_t last = rows_.size() - 1;
    places_.erase(place_of(at));
    if (at != last) {
        const Place moved = place_of(last);
        places_.erase(moved);
        rows_[at] = std::move(rows_[last]);
        places_.insert({moved.hash, at});
    }
    rows_.pop_back();
}

}  // namespace gavel::core
