#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "core/snapshot/snapshot_source.h"

namespace gavel::daemon {

// Wraps a snapshot that is read once, from its first row to its last, and fails unless the rows
// match the hash in its globals. The checksums of single rows are not enough, because a corrupt
// file can lose valid rows or show stale ones. A member verifies the snapshots that it fetches, but
// a backup is not loaded until it is needed. Only one thread uses it at a time.
class CheckedSnapshot final : public core::SnapshotReader {
public:
    explicit CheckedSnapshot(std::unique_ptr<core::SnapshotReader> snapshot);

    std::uint64_t applied() const override;
    statemachine::FormatLevel level() const override { return snapshot_->level(); }
    std::optional<proto::SnapshotChunk> read(const statemachine::RowKey& after) override;

private:
    bool verify(const proto::SnapshotChunk& chunk);

    std::unique_ptr<core::SnapshotReader> snapshot_;
    statemachine::RowKey last_{};
    std::uint64_t rows_hash_ = 0;
};

}  // namespace gavel::daemon
