#include "core/state/replay.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <utility>

#include "core/requests/cost.h"
#include "core/state/hash_book.h"
#include "proto/codec.h"

namespace gavel::core {
namespace {

using statemachine::Machine;

constexpr std::size_t rows_per_batch = 4'096;

void expect_puts(std::span<const Replay::Entries::value_type> upcoming, const Machine& machine) {
    std::array<std::string_view, Machine::expected_max> keys{};
    std::size_t count = 0;
    for (const auto& entry : upcoming.first(std::min(upcoming.size(), keys.size()))) {
        const auto* put = entry ? std::get_if<statemachine::PutKey>(&entry->command) : nullptr;
        if (put != nullptr) keys[count++] = put->key;
    }
    machine.expect(std::span(keys).first(count));
}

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
    for (std::size_t at = 0; at < entries.size(); ++at) {
        if (at % Machine::expected_max == 0) expect_puts(std::span(entries).subspan(at), machine);
        const statemachine::Revision slot = machine.applied() + 1;
        if (const auto& entry = entries[at]) {
            replayed_.cost += cost_of(entry->command, machine, entry->caller);
            auto applied = machine.apply(slot, *entry);
            replayed_.cost += changed_row_cost * applied.changed.size();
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
