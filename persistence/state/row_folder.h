#pragma once

#include <atomic>
#include <cstdint>
#include <filesystem>
#include <mutex>
#include <string>
#include <string_view>

#include "base/descriptor.h"
#include "persistence/volume.h"

namespace gavel::persistence {

// Keeps disk space for row files in the file `reserve`, in case another program fills the volume.
// Owned by RowFolder. The writer thread releases and refills the reserve, the volume thread
// maintains it, and any thread may call the const members.
class SpaceReserve {
public:
    static constexpr std::uint64_t target_bytes = 64U << 20U;

    // The descriptor of the folder must outlive this object.
    explicit SpaceReserve(int folder);

    // Grows the reserve to its target, but only to `bytes_max` and to half of the free space.
    void maintain(std::uint64_t bytes_max);
    // Takes back space that was just freed, before another program does.
    void refill();

    // Releases space for a write if the volume is nearly full.
    void before_write(std::uint64_t bytes);
    // Counts a successful write as pending, until its file is finished or removed.
    void add_pending(std::uint64_t bytes) { pending_bytes_ += bytes; }
    void subtract_pending(std::uint64_t bytes) { pending_bytes_ -= bytes; }
    // Handles a failed system call. Returns if it released space, so that a retry may succeed.
    void release_or_throw(const char* operation, int code, std::uint64_t bytes = 0);

    std::uint64_t pending_bytes() const { return pending_bytes_; }
    std::uint64_t reserved_bytes() const { return reserved_bytes_; }
    // Returns the free space plus the reserve.
    std::uint64_t available_bytes() const;
    // This adds pending_bytes(). While the reserve is changing, it returns the last known value
    // instead of blocking.
    std::uint64_t available_with_pending() const;
    // Measures the reserve and the volume.
    Space::FileUsage space() const;

private:
    std::uint64_t free_bytes() const { return measure_space(folder_, 0).free_bytes; }
    Space::FileUsage measure() const;
    bool release(std::uint64_t bytes);
    bool shrink_to(std::uint64_t bytes);
    void grow_to(std::uint64_t bytes);
    bool open_file();

    const int folder_;
    mutable std::mutex mutex_;  // This guards changes of the reserve.
    Descriptor file_;
    std::atomic<std::uint64_t> reserved_bytes_ = 0;
    bool has_released_ = false;  // This is since the last refill.
    // A refill leaves the log the least that was free before any of those releases, up to this
    // much.
    static constexpr std::uint64_t log_headroom_max = 16U << 20U;
    std::uint64_t log_headroom_ = log_headroom_max;
    std::atomic<std::uint64_t> pending_bytes_ = 0;
    mutable std::atomic<std::uint64_t> available_with_pending_ = 0;
};

// File operations in the state's folder. They draw on the reserve when the volume is full, and
// throw DiskError on failure. Owned by StateStore; only its writer thread changes files.
class RowFolder {
public:
    explicit RowFolder(const std::filesystem::path& path);

    Descriptor open(const std::string& name) const;
    bool lacks(const std::string& name) const;
    // If the folder was deleted, the file is created in memory, so that a backup is still possible.
    Descriptor create(const std::string& name);
    void write(const Descriptor& file, std::string_view bytes, std::uint64_t at);
    // Returns false if the file was deleted externally.
    bool rename(const std::string& from, const std::string& to);
    // A failure only wastes space, and the next start tries again.
    void remove(const std::string& name) const noexcept;
    void sync() const;
    // Some file systems report a deleted file's blocks as free only after a sync. Until then the
    // volume would appear smaller.
    void sync_free_space() const;

    SpaceReserve& reserve() { return reserve_; }
    const SpaceReserve& reserve() const { return reserve_; }
    std::uint64_t device() const { return device_of(folder_.get()); }
    bool is_removed() const { return is_unlinked(folder_.get()); }

private:
    Descriptor folder_;
    SpaceReserve reserve_{folder_.get()};
};

}  // namespace gavel::persistence
