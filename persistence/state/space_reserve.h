#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <mutex>
#include <optional>

#include "persistence/descriptor.h"
#include "persistence/volume.h"

namespace gavel::persistence {

// Keeps disk space for row files in the file `reserve`, in case another program fills the volume.
// Owned by RowFolder. The writer thread releases and refills the reserve, the volume thread sizes
// it, and any thread may call the const members.
class SpaceReserve {
public:
    // The descriptor of the folder must outlive this object.
    explicit SpaceReserve(int folder);

    // Sets the target size. The reserve grows only to `bytes_max`, and to half of the free space.
    void maintain(std::uint64_t bytes, std::uint64_t bytes_max);
    // Shrinks a reserve that has exceeded its target by half for `surplus_period`.
    void shrink_surplus(std::chrono::steady_clock::time_point now);
    // Takes back space that was just freed, before another program does. Returns the bytes that it
    // did not need.
    std::uint64_t refill(std::uint64_t freed_bytes);

    // Releases space for a write if the volume is nearly full.
    void before_write(std::uint64_t bytes);
    // Counts a successful write as pending, until its file is finished or removed.
    void after_write(std::uint64_t bytes);
    void subtract_pending(std::uint64_t bytes) { pending_bytes_ -= bytes; }
    // Handles a failed system call. Returns if it released space, so that a retry may succeed.
    void release_or_throw(const char* operation, int code, std::uint64_t bytes);

    std::uint64_t pending_bytes() const { return pending_bytes_; }
    std::uint64_t reserved_bytes() const { return reserved_bytes_; }
    // Returns the free space plus the reserve.
    std::uint64_t available_bytes() const;
    // This adds pending_bytes(). While the reserve is changing, it returns the last known value
    // instead of blocking.
    std::uint64_t available_with_pending() const;
    // Measures the reserve and the volume.
    Space::FileUsage space() const;
    // Returns whether recent releases have not helped any write. This happens when inodes or ext4's
    // root-reserved blocks are exhausted.
    bool is_ineffective() const { return wasted_bytes_ >= wasted_bytes_max; }

private:
    // This is longer than the time between two commits.
    static constexpr std::chrono::minutes surplus_period{2};
    static constexpr std::uint64_t wasted_bytes_max = 4U << 20U;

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
    std::uint64_t target_bytes_ = 0;
    // This is the last time at which the reserve had no surplus.
    std::optional<std::chrono::steady_clock::time_point> needed_at_;
    // These describe the first release since the last refill. The log may need some of the space
    // that was free then.
    bool has_released_ = false;
    std::uint64_t free_before_release_ = 0;
    // These describe the releases that followed failures since the last successful write.
    std::atomic<std::uint64_t> wasted_bytes_ = 0;
    std::chrono::steady_clock::time_point released_at_{};
    std::atomic<std::uint64_t> pending_bytes_ = 0;
    mutable std::atomic<std::uint64_t> available_with_pending_ = 0;
};

}  // namespace gavel::persistence
