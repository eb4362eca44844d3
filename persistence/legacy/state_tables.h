#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <span>

#include "base/result.h"
#include "persistence/identity.h"
#include "persistence/disk_full_retry.h"
#include "persistence/state/state_reader.h"

namespace gavel::persistence {

// The state's LMDB environment. It has the owner and the mark, and the rows until they move to
// files. Each call is that of StateStore; `place` is the folder of the environment.
class StateTables {
public:
    ~StateTables();
    StateTables(StateTables&&) noexcept;
    StateTables& operator=(StateTables&&) noexcept;

    static Result<StateTables, StorageError> open(const std::filesystem::path& place,
                                                  const Identity& owner, std::uint64_t map_bytes,
                                                  RoomWait& room_wait);
    static Result<StateTables, StorageError> open_to_read(const std::filesystem::path& place,
                                                          RoomWait& room_wait);
    // Only owner and mark, in a folder that is not there yet. False: it cannot be made. It throws a
    // DiskError.
    static bool make_empty(const std::filesystem::path& place, const Identity& owner,
                           statemachine::FormatLevel level);
    const Identity& owner() const;
    std::uint64_t map_bytes() const;

    void commit(std::span<const statemachine::Row> rows, const statemachine::Globals& globals,
                const std::function<void()>& between);
    void mark(statemachine::FormatLevel level);
    statemachine::FormatLevel marked() const;

    // False: nothing was ever committed.
    bool has_state() const;
    Result<std::optional<statemachine::Globals>, StorageError> load(const TakeReady& take) const;
    void release_pages();

    // One read transaction, during which LMDB keeps every page that it sees.
    Result<std::unique_ptr<StateReader>, StorageError> snapshot() const;
    bool has_snapshots() const;

    void replace(std::span<const statemachine::Row> rows, const statemachine::Globals& globals);
    statemachine::Revision replaced() const;

    std::uint64_t bytes_used() const;
    std::uint64_t bytes_held() const;

private:
    struct Impl;
    class Reader;
    explicit StateTables(std::unique_ptr<Impl> impl);
    std::unique_ptr<Impl> impl_;
};

}  // namespace gavel::persistence
