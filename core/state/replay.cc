#include "core/state/replay.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/state/hash_book.h"
#include "core/state/unwritten_state.h"
#include "proto/codec.h"

namespace gavel::core {
namespace {

using statemachine::Machine;

constexpr std::size_t rows_per_batch = 4'096;

}  // namespace

Replay::Entries Replay::decode(std::span<const paxos::Value> values,
                               statemachine::FormatLevel level) {
    Entries entries;
    entries.reserve(values.size());
    for (const paxos::Value& value : values) {
        if (value.is_noop()) {
            entries.emplace_back();
            continue;
        }
        auto entry = proto::decode_entry(value.command.view(), level);
        if (!entry) break;
        entries.emplace_back(std::move(*entry));
    }
    return entries;
}

void Replay::execute(const Entries& entries, Machine& machine,
                     const std::function<void(Rows)>& changed) {
    if (machine.globals().founded_at == 0) replayed_.disk_lacks_bootstrap = true;
    Rows rows;
    for (const auto& entry : entries) {
        const statemachine::Revision slot = machine.applied() + 1;
        if (entry) {
            replayed_.cost += machine.cost_of(entry->command, entry->caller);
            auto applied = machine.apply(slot, *entry);
            replayed_.cost += cost_of_changes(applied);
            if (rows.size() + applied.changed.size() > rows_per_batch)
                changed(std::exchange(rows, {}));
            rows.reserve(rows_per_batch);
            std::ranges::move(applied.changed, std::back_inserter(rows));
        } else {
            machine.apply_noop(slot);
        }
        if (slot % HashBook::every_slots == 0) replayed_.hashes.push_back({slot, machine.hash()});
    }
    replayed_.slots += entries.size();
    changed(std::move(rows));
}

void Replay::mark_dirty(Rows rows) const {
    DirtyRows& dirty = *replayed_.dirty;
    for (statemachine::Row& row : rows) dirty.mark(std::move(row));
}

}  // namespace gavel::core
