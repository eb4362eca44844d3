#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <stop_token>
#include <string>

#include "persistence/state/compactor.h"
#include "persistence/state/row_chain.h"
#include "persistence/state/size_estimator.h"
#include "persistence/state/state_backend.h"
#include "persistence/state/state_environment.h"

namespace gavel::persistence {

// Calls `write`, and terminates the process if it throws DiskError or CorruptFile.
void write_or_terminate(const std::function<void()>& write);

// Stores the state in row files: each commit writes one file, and a Compactor merges them. Owned by
// StateStore.
class RowFileBackend final : public StateBackend {
public:
    // Throws DiskError if the folder cannot be read.
    explicit RowFileBackend(StateEnvironment& environment);

    // Only the writer thread calls these.
    void commit(std::span<const statemachine::Row> rows, const statemachine::Globals& globals,
                const YieldHook& yield) override;
    bool replace_within(std::chrono::steady_clock::duration timeout,
                        std::span<const statemachine::Row> rows,
                        const statemachine::Globals& globals) override;
    Result<std::optional<statemachine::Globals>, StorageError> load(
        const RowBatchSink& take) override;
    statemachine::Revision replaced() const override;
    // Commits all rows as one file, which replaces the existing files.
    void rewrite(std::span<const statemachine::Row> rows, const statemachine::Globals& globals,
                 const YieldHook& yield);
    bool prefers_rewrite(std::uint64_t changed_rows, std::uint64_t unwritten_bytes) const;
    // Implements StateStore::go_back().
    bool roll_back(statemachine::Revision log_oldest, statemachine::Revision log_last);
    // Removes obsolete files and performs one step of a merge. Throws DiskError or CorruptFile.
    void compact(const YieldHook& yield);
    // Writes `state` as the first file, unless it is stopped. Throws DiskError.
    std::optional<StorageError> import_state(StateReader& state, statemachine::Revision replaced,
                                             const std::stop_token& stop, const YieldHook& yield);

    // Other threads may call these.
    Result<std::unique_ptr<StateReader>, StorageError> snapshot() const override;
    std::uint64_t bytes_used() const override { return live_bytes_; }
    std::uint64_t bytes_held() const override { return chain_.bytes_held(); }
    std::uint64_t file_bytes() const override;
    void reserve(std::uint64_t bytes, std::uint64_t bytes_max) override;
    bool cannot_use_its_reserve() const override { return folder_.reserve().is_ineffective(); }
    bool has_space_for(std::uint64_t rows, std::uint64_t bytes) const;

    const RowChain& chain() const { return chain_; }
    RowFolder& folder() { return folder_; }
    Compactor& compactor() { return compactor_; }

private:
    static constexpr auto no_timeout = std::chrono::steady_clock::duration::max();

    bool retry_write(std::chrono::steady_clock::duration timeout,
                     const std::function<void()>& write);
    std::uint64_t last_commit() const;
    void write_file(Commits commits, std::span<const statemachine::Row> rows, FileMetadata metadata,
                    const YieldHook& yield);
    void write_whole_state(std::span<const statemachine::Row> rows, FileMetadata metadata,
                           const YieldHook& yield);
    void ensure_estimate();
    void publish_estimate();
    StorageError with_remedy(const std::string& corruption) const;

    StateEnvironment& environment_;
    RowFolder folder_;
    const Seal seal_;
    RowChain chain_;
    SizeEstimator estimator_;
    bool has_estimate_ = false;
    std::atomic<std::uint64_t> live_bytes_;
    Compactor compactor_;
};

}  // namespace gavel::persistence
