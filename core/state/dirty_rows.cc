#include "core/state/dirty_rows.h"

#include <algorithm>
#include <functional>
#include <limits>
#include <utility>
#include <variant>

#include "base/hash.h"
#include "base/prefetch.h"
#include "core/state/row_room.h"

namespace gavel::core {

void DirtyRows::mark(statemachine::Row&& row) {
    constexpr std::size_t latest_max = 48;
    constexpr std::uint64_t latest_bytes_max = 256U << 10U;
    const std::uint64_t hash = hash64(row.key.key, static_cast<std::uint64_t>(row.key.table));
    const auto bytes = static_cast<std::uint32_t>(std::min<std::uint64_t>(
        room_to_commit(row.key, row.value), std::numeric_limits<std::uint32_t>::max()));
    latest_.push_back({hash, store(std::move(row)), bytes});
    bytes_ += bytes;
    latest_bytes_ += bytes;
    if (latest_.size() >= latest_max || latest_bytes_ >= latest_bytes_max) merge_latest();
}

void DirtyRows::merge_latest() {
    // This loop is so short that the processor overlaps the cache misses of several iterations.
    for (const Place& latest : latest_) {
        const Index& index = index_for(rows_[latest.at].key.table, latest.hash);
        const auto place = index.find(latest.hash);
        if (place != index.end()) prefetch(&rows_[place->at], sizeof(statemachine::Row));
    }
    for (const Place& latest : latest_) merge(latest);
    latest_.clear();
    latest_bytes_ = 0;
}

void DirtyRows::merge(const Place& latest) {
    using statemachine::Table;
    const auto [hash, at, bytes] = latest;
    const Table table = rows_[at].key.table;
    Index& index = index_for(table, hash);
    const auto [place, is_new] = index.insert(latest);
    if (is_new) return;

    const bool is_gone = std::holds_alternative<std::monostate>(rows_[at].value);
    statemachine::RowValue& kept = rows_[place->at].value;
    // Rows of these tables are written only once. One that is deleted before it was handed to the
    // disk needs no write at all.
    const bool needs_no_write = (table == Table::history || table == Table::versions) && is_gone &&
                                !std::holds_alternative<std::monostate>(kept);
    bytes_ -= std::exchange(place->bytes, bytes);
    kept = std::move(rows_[at].value);
    holes_.push_back(at);
    if (!needs_no_write) return;
    bytes_ -= bytes;
    holes_.push_back(place->at);
    index.erase(place);
}

RowBlocks DirtyRows::take() {
    merge_latest();
    std::ranges::sort(holes_, std::greater{});
    for (const std::uint32_t hole : holes_) {
        if (hole + 1 != rows_.size()) rows_[hole] = std::move(rows_[rows_.size() - 1]);
        rows_.pop_back();
    }
    holes_.clear();
    history_index_.clear();
    requests_index_.clear();
    for (Index& index : other_indexes_) index.clear();
    bytes_ = 0;
    return std::exchange(rows_, RowBlocks());
}

DirtyRows::Index& DirtyRows::index_for(statemachine::Table table, std::uint64_t hash) {
    if (table == statemachine::Table::history) return history_index_;
    if (table == statemachine::Table::requests) return requests_index_;
    // The hash table itself uses the highest and the lowest bits.
    return other_indexes_[(hash >> 16U) % shard_count];
}

std::uint32_t DirtyRows::store(statemachine::Row&& row) {
    if (holes_.empty()) {
        rows_.push_back(std::move(row));
        return static_cast<std::uint32_t>(rows_.size() - 1);
    }
    const std::uint32_t at = holes_.back();
    holes_.pop_back();
    rows_[at] = std::move(row);
    return at;
}

}  // namespace gavel::core
