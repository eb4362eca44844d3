#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <stop_token>

#include "persistence/state/row_file_backend.h"
#include "persistence/state/state_environment.h"

namespace gavel::persistence {

class StateTables;

// Owns the LMDB backend of format levels 1 to 6, and moves its rows to row files once the state is
// marked with level 7 (docs/storage.md, "Migration from LMDB"). It first copies the rows, which
// switches the store to the files. When no snapshot reads the tables any more, it discards them.
// Owned by StateStore.
class Migration {
public:
    // Returns null for a read-only state in row files. Throws DiskError.
    static std::unique_ptr<Migration> create_if_needed(StateEnvironment& environment,
                                                       RowFileBackend& files);
    Migration(StateEnvironment& environment, RowFileBackend& files);

    // Only the writer thread calls these, or another thread while the writer is idle.
    // Switches to the row files if they exist, or if the mark allows it and there is nothing to
    // copy.
    void update_source();
    bool has_work() const;
    // Does all the work that is possible now. Throws DiskError. An error is returned only once, and
    // means that the rows are still in LMDB.
    std::optional<StorageError> step(const std::stop_token& stop, const YieldHook& yield);
    // Returns whether the rows are still in LMDB, and LMDB cannot store one of these.
    bool must_precede(std::span<const statemachine::Row> rows) const;
    // Switches to the row files now. Like a commit, it waits for disk space, and terminates the
    // process if it fails for another reason. The state must be marked with `files_level` or later.
    void switch_now(const YieldHook& yield);
    void postpone() { not_before_ = Clock::now() + std::chrono::seconds(10); }

    // Any thread may call these.
    // Returns the LMDB backend until the switch, and null afterwards. The migration waits for the
    // caller to release it.
    std::shared_ptr<StateBackend> source() const;
    // Returns the size of the tables if, after the switch, only snapshots keep them.
    std::uint64_t bytes_held() const;
    std::uint64_t allocated_bytes() const;
    bool has_lost_file() const;

private:
    using Clock = std::chrono::steady_clock;

    std::shared_ptr<StateTables> tables() const;
    bool has_leftovers() const;
    std::optional<StorageError> copy_rows(const std::stop_token& stop, const YieldHook& yield);
    std::optional<StorageError> import_tables(const std::stop_token& stop, const YieldHook& yield);
    void discard_tables();

    StateEnvironment& environment_;
    RowFileBackend& files_;
    Clock::time_point not_before_{};
    bool has_reported_lack_of_space_ = false;
    // This stands in for the tables' size until the volume reports their blocks as free.
    std::atomic<std::uint64_t> freeing_bytes_ = 0;
    mutable std::mutex mutex_;  // The writer thread holds this to change the members below.
    std::shared_ptr<StateTables> tables_;
    std::atomic<bool> has_switched_ = false;
};

}  // namespace gavel::persistence
