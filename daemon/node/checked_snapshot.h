#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "core/snapshot/snapshot_source.h"

namespace gavel::daemon {

// A snapshot that is read once, from its first row to its last, and ends only if the rows are those
// that its globals name. Each row's sum does not tell that: a damaged file can lose sound rows, or
// show stale ones. A member checks what it fetches, but a backup is loaded only when it is needed.
// Touched by one thread at a time.
class CheckedSnapshot final : public core::SnapshotReader {
public:
    explicit CheckedSnapshot(std::unique_ptr<core::SnapshotReader> snapshot);

    std::uint64_t applied() const override;
    statemachine::FormatLevel level() const override { return snapshot_->level(); }
    std::optional<proto::SnapshotChunk> read(const statemachine::RowKey& after) override;

private:
    bool take(const proto::SnapshotChunk& chunk);

    std::unique_ptr<core::SnapshotReader> snapshot_;
    statemachine::RowKey last_{};
    std::uint64_t rows_hash_ = 0;
};

}  // namespace gavel::daemon
