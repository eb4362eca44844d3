#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "persistence/state/row_file.h"
#include "persistence/state/size_estimator.h"
#include "persistence/state/state_reader.h"

// Reads the state that several row files hold together: row by row, in pieces for a snapshot, or
// in parallel at a start.
namespace gavel::persistence {

// The files of consecutive commits, oldest first.
using RowFiles = std::vector<std::shared_ptr<const RowFile>>;

std::uint64_t total_bytes(const RowFiles& files);

// Iterates over several files in name order, and yields the newest row for each name.
class MergedRows {
public:
    // Deletions matter only if older files remain.
    enum class Deletions : bool { skipped, shown };

    // Starts at the first row whose name is above `after`.
    MergedRows(RowFiles files, Deletions deletions, std::string_view after = {});
    MergedRows(const MergedRows&) = delete;
    MergedRows& operator=(const MergedRows&) = delete;
    ~MergedRows() = default;

    bool at_end() const { return order_.empty(); }
    const StoredRow& row() const { return order_.front()->row(); }
    const RowFile& file() const {
        return *files_[static_cast<std::size_t>(order_.front() - cursors_.data())];
    }
    void next();

    const RowFiles& files() const { return files_; }
    std::uint64_t bytes_passed() const { return bytes_passed_; }

private:
    void skip_name();
    void advance(std::size_t place);
    void skip_deletions();

    RowFiles files_;
    Deletions deletions_;
    std::vector<RowCursor> cursors_;  // There is one cursor for each file.
    std::vector<RowCursor*> order_;   // These are sorted by name, and then newest first.
    std::uint64_t bytes_passed_ = 0;
};

// Returns a reader for the state in `files`, which must not be empty. The reader holds `token`
// until it is destroyed.
std::unique_ptr<StateReader> make_row_file_reader(RowFiles files, std::shared_ptr<void> token);

// Numbered jobs that each have a parallel phase and a sequential phase. A start uses them to load
// the state.
struct ParallelJobs {
    std::size_t jobs{};
    std::size_t threads{};  // This is a maximum, and includes the calling thread.
    // This runs on any of the threads, for several jobs at once.
    std::function<void(std::size_t job)> prepare{};
    // This runs on the calling thread, in job order.
    std::function<void(std::size_t job)> finish{};
};

// Rethrows the exception of the lowest failed job, after the other threads have finished.
void run_in_parallel(const ParallelJobs& work);

// Decodes a stored row and adds it to `rows`. Returns false if it is invalid.
bool prepare_row(statemachine::PreparedRows& rows, statemachine::Table table, std::string_view key,
                 std::string_view value);

// Implements StateStore::load_prepared() for row files. Throws DiskError or CorruptFile.
//
// Each thread takes one range of names at a time and does all the work for its rows. A separate
// reader thread would move every byte between processor caches.
void load_rows(const RowFiles& files, SizeEstimator& estimator, const RowBatchSink& take);

}  // namespace gavel::persistence
