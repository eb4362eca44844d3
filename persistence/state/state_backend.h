#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>

#include "base/result.h"
#include "persistence/state/state_reader.h"
#include "persistence/state/work_meter.h"
#include "persistence/storage_error.h"
#include "statemachine/state.h"

namespace gavel::persistence {

// Stores the state's rows and globals. RowFileBackend implements it from format level 7, and
// legacy/state_tables.h for earlier levels. StateStore owns the backends, and documents the calls
// that have the same name there. A failed write terminates the process.
class StateBackend {
public:
    StateBackend() = default;
    StateBackend(const StateBackend&) = delete;
    StateBackend& operator=(const StateBackend&) = delete;
    virtual ~StateBackend() = default;

    // Only the writer thread calls these. A write also marks the state with the globals' level.
    virtual void commit(std::span<const statemachine::Row> rows,
                        const statemachine::Globals& globals, const YieldHook& yield) = 0;
    virtual bool replace_within(std::chrono::steady_clock::duration timeout,
                                std::span<const statemachine::Row> rows,
                                const statemachine::Globals& globals) = 0;
    virtual Result<std::optional<statemachine::Globals>, StorageError> load(
        const RowBatchSink& take) = 0;
    virtual void release_pages() {}
    virtual statemachine::Revision replaced() const = 0;

    // Other threads may call these.
    virtual Result<std::unique_ptr<StateReader>, StorageError> snapshot() const = 0;
    virtual std::uint64_t bytes_used() const = 0;
    virtual std::uint64_t bytes_held() const = 0;
    // Returns the size of the files, without reserved space.
    virtual std::uint64_t file_bytes() const = 0;
    // Reserves up to `bytes` of disk space, without exceeding `bytes_max` together with the files.
    virtual void reserve(std::uint64_t bytes, std::uint64_t bytes_max) = 0;
    virtual bool cannot_use_its_reserve() const { return false; }
};

}  // namespace gavel::persistence
