#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>

#include "base/result.h"
#include "persistence/state/state_backend.h"
#include "persistence/state/state_environment.h"
#include "persistence/volume.h"

namespace gavel::persistence {

// Stores the state's rows in LMDB, as format levels 1 to 6 do. Owned by Migration.
class StateTables final : public StateBackend {
public:
    // The environment must stay open while this object exists. Throws DiskError.
    explicit StateTables(StateEnvironment& environment);
    ~StateTables() override;

    void commit(std::span<const statemachine::Row> rows, const statemachine::Globals& globals,
                const YieldHook& yield) override;
    // This ignores the timeout, and waits for disk space for as long as necessary.
    bool replace_within(std::chrono::steady_clock::duration timeout,
                        std::span<const statemachine::Row> rows,
                        const statemachine::Globals& globals) override;
    statemachine::Revision replaced() const override;

    // False: nothing was ever committed.
    bool has_state() const;
    Result<std::optional<statemachine::Globals>, StorageError> load(
        const RowBatchSink& take) override;
    void release_pages() override;

    // One read transaction, during which LMDB keeps every page that it sees.
    Result<std::unique_ptr<StateReader>, StorageError> snapshot() const override;
    bool has_snapshots() const;

    std::uint64_t bytes_used() const override;
    std::uint64_t bytes_held() const override;

    // These require an environment that is open for writing.
    const VolumeFile& file() const { return *file_; }
    std::uint64_t file_bytes() const override { return file_->size(); }
    void reserve(std::uint64_t bytes, std::uint64_t bytes_max) override {
        file_->reserve(bytes, bytes_max);
    }

private:
    struct Impl;
    class Reader;
    std::unique_ptr<Impl> impl_;
    std::unique_ptr<VolumeFile> file_;
};

}  // namespace gavel::persistence
