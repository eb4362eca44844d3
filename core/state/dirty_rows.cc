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
    const auto room = static_cast<std::uint32_t>(std::min<std::uint64_t>(
        room_to_commit(row.key, row.value), std::numeric_limits<std::uint32_t>::max()));
    latest_.push_back({hash, store(std::move(row)), room});
    bytes_ += room;
    latest_bytes_ += room;
    if (latest_.size() >= latest_max || latest_bytes_ >= latest_bytes_max) merge_latest();
}

void DirtyRows::merge_latest() {
    // A loop so short that the processor fetches for several rounds at once.
    for (const Place& latest : latest_) {
        const Places& places = places_of(rows_[latest.at].key.table, latest.hash);
        const auto place = places.find(latest.hash);
        if (place != places.end()) prefetch(&rows_[place->at], sizeof(statemachine::Row));
    }
    for (const Place& latest : latest_) merge(latest);
    latest_.clear();
    latest_bytes_ = 0;
}

void DirtyRows::merge(const Place& latest) {
    using statemachine::Table;
    const auto [hash, at, room] = latest;
    const Table table = rows_[at].key.table;
    Places& places = places_of(table, hash);
    const auto [place, is_new] = places.insert(latest);
    if (is_new) return;

    const bool is_gone = std::holds_alternative<std::monostate>(rows_[at].value);
    statemachine::RowValue& kept = rows_[place->at].value;
    // These rows are written once. One that is dropped before it was ever handed over needs no
    // write at all.
    const bool needs_no_write = (table == Table::history || table == Table::versions) && is_gone &&
                                !std::holds_alternative<std::monostate>(kept);
    bytes_ -= std::exchange(place->room, room);
    kept = std::move(rows_[at].value);
    holes_.push_back(at);
    if (!needs_no_write) return;
    bytes_ -= room;
    holes_.push_back(place->at);
    places.erase(place);
}

RowBlocks DirtyRows::take() {
    merge_latest();
    std::ranges::sort(holes_, std::greater{});
    for (const std::uint32_t hole : holes_) {
        if (hole + 1 != rows_.size()) rows_[hole] = std::move(rows_[rows_.size() - 1]);
        rows_.pop_back();
    }
    holes_.clear();
    of_history_.clear();
    of_requests_.clear();
    for (Places& places : of_others_) places.clear();
    bytes_ = 0;
    return std::exchange(rows_, RowBlocks());
}

DirtyRows::Places& DirtyRows::places_of(statemachine::Table table, std::uint64_t hash) {
    if (table == statemachine::Table::history) return of_history_;
    if (table == statemachine::Table::requests) return of_requests_;
    return of_others_[(hash >> 16U) % shard_count];  // A table goes by the highest and lowest bits.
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
