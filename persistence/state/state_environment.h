#pragma once

#include <atomic>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <utility>

#include "persistence/disk_full_retry.h"
#include "persistence/identity.h"
#include "persistence/lmdb/lmdb.h"
#include "persistence/storage_error.h"
#include "statemachine/levels.h"

namespace gavel::persistence {

// The LMDB environment state/data.mdb, which records the state's owner and the format level that
// it is marked with. Below level 7 it also holds the rows; otherwise it is closed after the start.
// Owned by StateStore. Only the writer thread changes it, and any thread may read owner and mark.
class StateEnvironment {
public:
    static constexpr const char* name = "state";
    static constexpr MDB_dbi tables_max = 24;

    explicit StateEnvironment(std::filesystem::path path) : path_(std::move(path)) {}

    // Opens or creates the environment, and rejects that of another owner. LMDB's map is larger
    // than `map_bytes` by `beyond_bytes`.
    std::optional<StorageError> open(const Identity& owner, std::uint64_t map_bytes,
                                     std::uint64_t beyond_bytes);
    // Changes nothing on disk. If there are row files but no environment, the files are assumed to
    // belong to `assumed_owner`.
    std::optional<StorageError> open_read_only(const std::optional<Identity>& assumed_owner);
    void close() { lmdb_.reset(); }

    // Durably raises the mark, so that programs that do not support `level` reject the state. If
    // the folder was deleted, it is not created again.
    void mark(statemachine::FormatLevel level, bool is_folder_deleted);
    // Reads the mark again after a transaction of the caller has raised it. Throws DiskError.
    void reload_mark();
    // Creates an environment with only this owner and mark in a new folder. Returns false if that
    // is impossible for now, and throws DiskError on other failures.
    bool create_empty_copy(const std::filesystem::path& path) const;

    statemachine::FormatLevel marked() const { return marked_; }
    const std::filesystem::path& path() const { return path_; }
    const Identity& owner() const { return owner_; }
    std::uint64_t map_bytes() const { return map_bytes_; }
    bool is_read_only() const { return is_read_only_; }
    // All writers of the state share this.
    DiskFullRetry& retry() { return retry_; }
    // Returns null while the environment is closed.
    lmdb::Environment* handle() { return lmdb_ ? &*lmdb_ : nullptr; }

private:
    std::optional<StorageError> open_for_writing(std::uint64_t map_bytes);
    std::optional<StorageError> open_for_reading();

    const std::filesystem::path path_;
    Identity owner_{};
    std::uint64_t map_bytes_ = 0;
    bool is_read_only_ = false;
    std::atomic<statemachine::FormatLevel> marked_ = 0;
    DiskFullRetry retry_;
    std::optional<lmdb::Environment> lmdb_;
    MDB_dbi meta_{};
};

}  // namespace gavel::persistence
