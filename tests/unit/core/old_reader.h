#pragma once

#include <algorithm>
#include <optional>
#include <vector>

#include "core/snapshot/snapshot_source.h"
#include "proto/codec.h"
#include "statemachine/machine.h"

namespace gavel::core {

// Hands out a state as older members do: the holders of locks before schemas and quotas, though a
// piece goes on behind the last row of the one before.
class OldReader final : public SnapshotReader {
public:
    // A piece ends with each row of that table; without one, all is one piece.
    explicit OldReader(const statemachine::Machine& state, statemachine::Table cut_in = {})
        : rows_(state.rows()), globals_(state.globals()), cut_in_(cut_in) {
        std::stable_partition(rows_.begin(), rows_.end(), [](const auto& row) {
            return row.key.table != statemachine::Table::schemas &&
                   row.key.table != statemachine::Table::quotas;
        });
    }

    std::uint64_t applied() const override { return globals_.applied; }
    statemachine::FormatLevel level() const override { return globals_.level; }
    std::optional<proto::SnapshotChunk> read(const statemachine::RowKey& after) override {
        proto::SnapshotChunk chunk{.applied = applied(), .after = after, .rows = {}, .globals = {}};
        for (const auto& row : rows_) {
            if (row.key <= after) continue;
            chunk.rows.push_back({row.key, proto::encode(row.value)});
            if (row.key.table == cut_in_) return chunk;
        }
        complete(chunk, globals_);
        return chunk;
    }

private:
    std::vector<statemachine::Row> rows_;
    statemachine::Globals globals_;
    statemachine::Table cut_in_;
};

}  // namespace gavel::core
