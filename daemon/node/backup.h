#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "base/address.h"
#include "base/framed_file.h"
#include "base/result.h"
#include "core/snapshot/snapshot_source.h"
#include "statemachine/machine.h"

// A backup: the state as of one slot, as GET /v1/backup streams it and `gaveld recover` reads it
// (base/framed_file.h has the form).
namespace gavel::daemon {

// What a backup says of itself before the state comes.
struct BackupHeader {
    std::uint64_t format_level{};
    std::string cluster_id{};
    std::uint64_t alpha{};
    std::uint16_t member{};  // Who made it.
    std::string name{};
    statemachine::Revision applied{};

    bool operator==(const BackupHeader&) const = default;
};

// Wraps a snapshot that is read once, from its first row to its last, and fails unless the rows
// match the hash in its globals. The checksums of single rows are not enough, because a corrupt
// file can lose valid rows or show stale ones. A member verifies the snapshots that it fetches, but
// a backup is not loaded until it is needed. Only one thread uses it at a time.
class CheckedSnapshot final : public core::SnapshotReader {
public:
    explicit CheckedSnapshot(std::unique_ptr<core::SnapshotReader> snapshot)
        : snapshot_(std::move(snapshot)) {}

    std::uint64_t applied() const override { return snapshot_->applied(); }
    statemachine::Revision revision() const override { return snapshot_->revision(); }
    statemachine::FormatLevel level() const override { return snapshot_->level(); }
    std::optional<proto::SnapshotChunk> read(const statemachine::RowKey& after) override;

private:
    bool verify(const proto::SnapshotChunk& chunk);

    std::unique_ptr<core::SnapshotReader> snapshot_;
    statemachine::RowKey last_{};
    std::uint64_t rows_hash_ = 0;
};

// Writes a backup, a piece at a time, from a snapshot of the state. Pieces are read by one thread
// at a time; closed by another one, it gives no more of them.
class BackupWriter {
public:
    BackupWriter(std::unique_ptr<core::SnapshotReader> snapshot, BackupHeader header);

    std::uint64_t applied() const { return header_.applied; }
    struct Piece {
        std::string bytes{};
        bool last{};
    };
    // Nothing: it cannot be read, or is closed.
    std::optional<Piece> next();
    // Lets go of the snapshot; waits for a piece that is being read.
    void close();

private:
    std::mutex mutex_;  // Guards what follows.
    std::unique_ptr<core::SnapshotReader> snapshot_;
    BackupHeader header_;
    FrameWriter frames_{};
    bool begun_ = false;
    statemachine::RowKey last_{};
};

// What a file holds, verified: every sum, the digest, and that the state is the one whose hash the
// member that made it knew.
struct Backup {
    BackupHeader header{};
    statemachine::Machine state;
    std::uint64_t hash{};    // Of the state.
    std::uint64_t digest{};  // Of the file.
    // Older members leave out schemas and quotas once a piece ends among the holders of locks. The
    // hash is then that of the whole state all the same.
    bool without_rules{};
};
Result<Backup, ConfigError> read_backup(const std::filesystem::path& file);

}  // namespace gavel::daemon
