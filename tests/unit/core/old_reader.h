#pragma once

#include <algorithm>
#include <optional>
#include <vector>

#include "core/snapshot/snapshot_source.h"
#include "proto/codec.h"
#include "statemachine/machine.h"

namespace gavel::core {

// Serves a snapshot as older members do. It sends lock holders before schemas and quotas, although
// each chunk continues after the last row of the previous one.
class OldReader final : public SnapshotReader {
public:
    // Each row of the table `split_in` ends a chunk. By default there is only one chunk.
    explicit OldReader(const statemachine::Machine& state, statemachine::Table split_in = {})
        : rows_(state.rows()), globals_(state.globals()), split_in_(split_in) {
        std::stable_partition(rows_.begin(), rows_.end(), [](const auto& row) {
            return row.key.table != statemachine::Table::schemas &&
                   row.key.table != statemachine::Table::quotas;
        });
    }

    std::uint64_t applied() const override { return globals_.slot.number; }
    statemachine::Revision revision() const override { return globals_.revision(); }
    statemachine::FormatLevel level() const override { return globals_.level; }
    std::optional<proto::SnapshotChunk> read(const statemachine::RowKey& after) override {
        proto::SnapshotChunk chunk{.applied = applied(), .after = after, .rows = {}, .globals = {}};
        for (const auto& row : rows_) {
            if (row.key <= after) continue;
            chunk.rows.push_back({row.key, proto::encode(row.value)});
            if (row.key.table == split_in_) return chunk;
        }
        complete(chunk, globals_);
        return chunk;
    }

private:
    std::vector<statemachine::Row> rows_;
    statemachine::Globals globals_;
    statemachine::Table split_in_;
};

}  // namespace gavel::core
