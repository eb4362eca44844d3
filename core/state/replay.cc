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
        proto::SlotCommands commands = proto::decode_slot(value, level);
        if (commands.has_undecodable) break;
        entries.push_back(std::move(commands));
    }
    return entries;
}

void Replay::execute(const Entries& entries, Machine& machine,
                     const std::function<void(Rows)>& changed) {
    if (machine.globals().founded_at == 0) replayed_.disk_lacks_bootstrap = true;
    Rows rows;
    for (const proto::SlotCommands& commands : entries) {
        const Slot slot = machine.slot().next();
        machine.prefetch(commands.entries);
        for (const auto& entry : commands.entries) {
            if (!entry) {
                machine.apply_noop(slot);
                continue;
            }
            replayed_.cost += machine.cost_of(entry->command, entry->caller);
            auto applied = machine.apply(slot, *entry);
            replayed_.cost += cost_of_changes(applied);
            if (rows.size() + applied.changed.size() > rows_per_batch)
                changed(std::exchange(rows, {}));
            rows.reserve(rows_per_batch);
            std::ranges::move(applied.changed, std::back_inserter(rows));
        }
        replayed_.commands += commands.entries.size();
        if (slot.number % HashBook::every_slots == 0)
            replayed_.hashes.push_back({slot.number, machine.hash()});
    }
    replayed_.slots += entries.size();
    changed(std::move(rows));
}

void Replay::mark_dirty(Rows rows) const { replayed_.dirty->mark(rows); }

}  // namespace gavel::core
