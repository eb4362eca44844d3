#pragma once

#include <atomic>
#include <filesystem>
#include <optional>
#include <utility>

#include "persistence/identity.h"
#include "persistence/state/row_folder.h"
#include "persistence/storage_error.h"
#include "statemachine/levels.h"

namespace gavel::persistence {

// The LMDB environment state/data.mdb, which records the state's owner and the format level that
// it is marked with. It is mapped only during a call. Owned by StateStore. Only the writer thread
// changes it, and any thread may read owner and mark.
class StateEnvironment {
public:
    static constexpr const char* name = "state";

    explicit StateEnvironment(std::filesystem::path path) : path_(std::move(path)) {}

    // Reads or creates the environment, and rejects that of another owner.
    std::optional<StorageError> open(const Identity& owner);
    // Changes nothing on disk. If there are row files but no environment, the files are assumed to
    // belong to `assumed_owner`.
    std::optional<StorageError> open_read_only(const std::optional<Identity>& assumed_owner);

    // Durably raises the mark, so that programs that do not support `level` reject the state. If
    // the folder was deleted, it is not created again. Throws DiskError.
    void mark(statemachine::FormatLevel level, const RowFolder& folder);
    // Frees the space of the tables once the rows are in a row file. Throws DiskError.
    void discard_tables(RowFolder& folder);

    // Returns whether an earlier version has stored a state in the tables.
    bool holds_state() const { return holds_state_; }
    statemachine::FormatLevel marked() const { return marked_; }
    const std::filesystem::path& path() const { return path_; }
    const Identity& owner() const { return owner_; }
    bool is_read_only() const { return is_read_only_; }

private:
    std::optional<StorageError> read();
    std::optional<StorageError> write(const std::filesystem::path& folder,
                                      statemachine::FormatLevel level);

    const std::filesystem::path path_;
    Identity owner_{};
    bool is_read_only_ = false;
    bool holds_state_ = false;
    std::atomic<statemachine::FormatLevel> marked_ = 0;
};

}  // namespace gavel::persistence
