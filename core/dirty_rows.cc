#include "core/dirty_rows.h"

#include <algorithm>
#include <array>
#include <functional>
#include <limits>
#include <utility>
#include <variant>

#include "base/hash.h"
#include "base/prefetch.h"
#include "core/row_room.h"

namespace gavel::core {
namespace {

std::uint64_t hash_of_key(const statemachine::RowKey& key) {
    return hash64(key.key, static_cast<std::uint64_t>(key.table));
}

}  // namespace

void DirtyRows::mark_all(std::span<statemachine::Row> rows) {
    std::array<std::uint64_t, 64> hashes{};
    while (!rows.empty()) {
        const auto some = rows.first(std::min(rows.size(), hashes.size()));
        rows = rows.subspan(some.size());
        for (std::size_t i = 0; i < some.size(); ++i) hashes[i] = hash_of_key(some[i].key);
        // A loop so short that the processor fetches for several rounds at once.
        for (std::size_t i = 0; i < some.size(); ++i) {
            const Places& places = places_of(some[i].key.table);
            const auto place = places.find(hashes[i]);
            if (place != places.end()) prefetch(&rows_[place->at], sizeof(statemachine::Row));
        }
        for (std::size_t i = 0; i < some.size(); ++i) mark(std::move(some[i]), hashes[i]);
    }
}

void DirtyRows::mark(statemachine::Row&& row, std::uint64_t hash) {
    using statemachine::Table;
    const Table table = row.key.table;
    const bool is_gone = std::holds_alternative<std::monostate>(row.value);
    const auto room = static_cast<std::uint32_t>(std::min<std::uint64_t>(
        room_to_commit(row.key, row.value), std::numeric_limits<std::uint32_t>::max()));
    const std::uint32_t at = store(std::move(row));
    Places& places = places_of(table);
    const auto [place, is_new] = places.insert({hash, at, room});
    bytes_ += room;
    if (is_new) return;

    statemachine::RowValue& kept = rows_[place->at].value;
    // These rows are written once. One that is dropped before it was ever handed over needs no
    // write at all.
    const bool needs_no_write = (table == Table::history || table == Table::versions) && is_gone &&
                                !std::holds_alternative<std::monostate>(kept);
    bytes_ -= std::exchange(place->room, room);
    kept = std::move(rows_[at].value);
    free(at);
    if (!needs_no_write) return;
    bytes_ -= room;
    free(place->at);
    places.erase(place);
}

std::vector<statemachine::Row> DirtyRows::take() {
    std::ranges::sort(holes_, std::greater{});
    for (const std::uint32_t hole : holes_) {
        if (hole + 1 != rows_.size()) rows_[hole] = std::move(rows_.back());
        rows_.pop_back();
    }
    holes_.clear();
    auto taken = std::exchange(rows_, {});
    rows_.reserve(taken.size());
    for (Places* places : {&of_history_, &of_requests_, &of_others_}) places->clear();
    bytes_ = 0;
    return taken;
}

DirtyRows::Places& DirtyRows::places_of(statemachine::Table table) {
    if (table == statemachine::Table::history) return of_history_;
    return table == statemachine::Table::requests ? of_requests_ : of_others_;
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

void DirtyRows::free(std::uint32_t at) {
    rows_[at] = {};
    holes_.push_back(at);
}

}  // namespace gavel::core
