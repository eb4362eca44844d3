#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "base/result.h"
#include "persistence/log/log_store.h"
#include "persistence/state/state_reader.h"
#include "persistence/state/work_meter.h"
#include "persistence/storage_error.h"
#include "persistence/volume.h"

namespace gavel::persistence {

// The state on the disk: rows and the globals they belong to, always exactly the state after some
// slot. Each commit writes one row file, and a Compactor merges them. One writer thread. The caller
// hands rows over only when every log entry up to `globals.slot` is durable. A failed write
// terminates the process.
class StateStore {
public:
    struct Options {
        std::filesystem::path folder{};  // The data directory; the state stands in state/ below it.
        Identity owner{};                // As the log says: open that first, it holds the lock.
        std::uint64_t map_bytes = 16ULL << 30;
    };

    ~StateStore();
    StateStore(StateStore&&) noexcept;
    StateStore& operator=(StateStore&&) noexcept;

    // Opens what is there or creates it; refuses the state of another owner.
    static Result<StateStore, StorageError> open(const Options& options);
    // What is there, whosoever it is, only to be read: nothing changes on the disk. No member may
    // use the directory meanwhile.
    // Files of rows that have lost their mark are taken for those of `owner`.
    static Result<StateStore, StorageError> open_to_read(const std::filesystem::path& folder,
                                                         const std::optional<Identity>& owner = {});
    const Identity& owner() const;
    std::uint64_t map_bytes() const;
    DiskFullRetry& room_wait() const;

    // Moves a state that an earlier version kept in LMDB to a row file, and marks the state with
    // `oldest_served_level`. Until then such a state can only be loaded. Returns whether rows were
    // moved. Without the disk space for the copy, it changes nothing.
    Result<bool, StorageError> convert();

    // Durable when it returns: every row and the globals (with the applied slot), or nothing.
    // `rows` hold each key at most once, sorted by key.
    void commit(
        std::span<const statemachine::Row> rows, const statemachine::Globals& globals,
        const YieldHook& yield = [] {});

    // The name of a row file that a merge or a snapshot has found corrupt. From any thread.
    std::optional<std::string> damage() const;
    // There is such damage, and room to mend it by write_anew(), which also writes the
    // `unwritten_bytes`. From any thread.
    bool wants_all_rows(std::uint64_t unwritten_bytes = 0) const;
    // For one more file of so many rows, whose keys and values have `bytes`. From any thread.
    bool has_room_for(std::uint64_t rows, std::uint64_t bytes) const;
    // A commit of all rows there are, which takes the place of all files.
    void write_anew(
        std::span<const statemachine::Row> rows, const statemachine::Globals& globals,
        const YieldHook& yield = [] {});

    // The writer's work between commits: a step of a merge. Neither call may run beside another one
    // of the writer, and the first does not touch the disk. What finds no room is put off.
    bool wants_tidying() const;
    void tidy(const YieldHook& yield = [] {});
    // From now on commits merge only to keep room. From any thread.
    void stop_merging();

    // Programs that do not know that level refuse the state from now on, and do not take it for
    // damaged. Durable when it returns. Globals of a newer level bring their mark along.
    void mark(statemachine::FormatLevel level);
    statemachine::FormatLevel marked() const;

    // Calls `row` for each row, in key order; gives the globals, or none for a fresh store. All is
    // verified; an error names what is corrupt.
    Result<std::optional<statemachine::Globals>, StorageError> load(const RowSink& row) const;
    // The same in portions, as a machine takes them. Other threads help, but `take` runs on this
    // one.
    Result<std::optional<statemachine::Globals>, StorageError> load_prepared(
        const RowBatchSink& take) const;
    // After a load() that failed: removes a damaged file and those behind it, if a log with these
    // first and last slots holds their commands. False: nothing has changed. A store that is only
    // read leaves them on the disk.
    bool go_back(statemachine::Revision log_oldest, statemachine::Revision log_last);

    // What is there now. Null for a fresh store.
    Result<std::unique_ptr<StateReader>, StorageError> snapshot() const;

    // Everything is replaced, durably and as one, by a state that another member handed on: `rows`
    // are all there are, as for commit(). The log's entries up to its slot are of no use from then
    // on, for nobody compared them with what was chosen: LogStore::recover() is to be told the
    // slot.
    void replace(std::span<const statemachine::Row> rows, const statemachine::Globals& globals);
    // The same, but it waits for room only so long, unless a file is damaged.
    // False: the old state stays.
    bool replace_within(std::chrono::steady_clock::duration timeout,
                        std::span<const statemachine::Row> rows,
                        const statemachine::Globals& globals);
    // The slot of the last state that came that way; 0: none did. Only after load().
    statemachine::Revision replaced() const;

    std::uint64_t bytes_used() const;
    // Of files that would be free, but for snapshots that are open.
    std::uint64_t bytes_held() const;

    // These two may take as long as the disk does, and belong to one other thread.
    Space::StateUsage look() const;
    // Takes some blocks, so that the member can go on when another program has filled the volume.
    // The state gets no more than `bytes_max` by that.
    void reserve(std::uint64_t bytes_max);

private:
    struct Impl;
    explicit StateStore(std::unique_ptr<Impl> impl);
    std::unique_ptr<Impl> impl_;
};

}  // namespace gavel::persistence
