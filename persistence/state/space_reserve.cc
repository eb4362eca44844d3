#include "persistence/state/space_reserve.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <utility>

#include "persistence/failure.h"

namespace gavel::persistence {
namespace {

constexpr const char* reserve_name = "reserve";
constexpr const char* next_reserve_name = "reserve.new";
constexpr std::uint64_t initial_target_bytes = 256U << 20U;
constexpr std::uint64_t log_headroom_bytes = 16U << 20U;

}  // namespace

SpaceReserve::SpaceReserve(int folder) : folder_(folder) {
    struct stat info {};
    if (::fstatat(folder_, reserve_name, &info, AT_SYMLINK_NOFOLLOW) != 0) return;
    reserved_bytes_ = static_cast<std::uint64_t>(info.st_blocks) * S_BLKSIZE;
    open_file();  // An open file keeps its blocks even if it is deleted.
    // This applies until maintain() is called. The last run's leftover files also came from the
    // reserve, so it must be able to take them back.
    target_bytes_ = reserved_bytes_ + initial_target_bytes;
}

void SpaceReserve::maintain(std::uint64_t bytes, std::uint64_t bytes_max) {
    const std::lock_guard guard(mutex_);
    target_bytes_ = bytes;  // A refill may exceed `bytes_max`, because files have been removed.
    const std::uint64_t wanted = std::min({bytes, bytes_max, free_bytes() / 2});
    if (reserved_bytes_ < wanted / 4 * 3) grow_to(wanted);
}

// A new file replaces the old one, because truncating would make the blocks count towards its size.
void SpaceReserve::shrink_surplus(std::chrono::steady_clock::time_point now) {
    std::unique_lock lock(mutex_);
    const std::uint64_t before = reserved_bytes_;
    if (!needed_at_) ::unlinkat(folder_, next_reserve_name, 0);  // A crash may have left it.
    if (!needed_at_ || before <= target_bytes_ / 2 * 3) needed_at_ = now;
    if (now - *needed_at_ < surplus_period) return;
    needed_at_ = now;
    // The state may still need the surplus if the volume has little other space.
    if (free_bytes() < 2 * before) return;
    Descriptor other(
        ::openat(folder_, next_reserve_name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
    if (other.get() < 0 ||
        ::fallocate(other.get(), FALLOC_FL_KEEP_SIZE, 0, static_cast<off_t>(target_bytes_)) != 0 ||
        ::renameat(folder_, next_reserve_name, folder_, reserve_name) != 0) {
        ::unlinkat(folder_, next_reserve_name, 0);
        return;
    }
    std::swap(file_, other);
    reserved_bytes_ = target_bytes_;
    lock.unlock();
    if (is_unlinked(other.get()) && ::ftruncate(other.get(), static_cast<off_t>(before)) == 0)
        free_in_steps(other);
}

std::uint64_t SpaceReserve::refill(std::uint64_t freed_bytes) {
    const std::lock_guard guard(mutex_);
    has_released_ = false;
    const std::uint64_t before = reserved_bytes_;
    const std::uint64_t free = free_bytes();
    const std::uint64_t spare = free - std::min({free, free_before_release_, log_headroom_bytes});
    // Files and releases both take whole blocks.
    const std::uint64_t rounded = freed_bytes + freed_bytes / 16 + (256U << 10U);
    if (freed_bytes != 0) grow_to(std::min(target_bytes_, before + std::min(rounded, spare)));
    return freed_bytes - std::min(freed_bytes, std::max(before, reserved_bytes_.load()) - before);
}

// The last free blocks are left to the log.
void SpaceReserve::before_write(std::uint64_t bytes) {
    if (!is_ineffective() && free_bytes() < reserved_bytes_ + bytes) release(bytes);
}

void SpaceReserve::after_write(std::uint64_t bytes) {
    wasted_bytes_ = 0;
    pending_bytes_ += bytes;
}

// The released amount doubles, because each failure may wait for the file system's journal. Once
// the reserve is ineffective, it releases only what one write needs, and only at intervals.
void SpaceReserve::release_or_throw(const char* operation, int code, std::uint64_t bytes) {
    const DiskError error{operation, code};
    // The cause may disappear even though the volume stays full.
    constexpr std::chrono::seconds retry_interval{30};
    const auto now = std::chrono::steady_clock::now();
    if (!error.is_for_want_of_room() || (is_ineffective() && now - released_at_ < retry_interval))
        throw DiskError(error);
    released_at_ = now;
    const std::uint64_t wasted = std::min(wasted_bytes_.load(), wasted_bytes_max);
    const std::uint64_t amount = std::max(bytes, std::min(wasted, wasted_bytes_max - wasted));
    if (!release(amount)) throw DiskError(error);
    wasted_bytes_ += amount;
}

// Returns false if nothing could be released.
bool SpaceReserve::release(std::uint64_t bytes) {
    constexpr std::uint64_t block_bytes = 4'096;
    const std::lock_guard guard(mutex_);
    const std::uint64_t amount = std::min<std::uint64_t>(
        reserved_bytes_, (bytes + block_bytes - 1) / block_bytes * block_bytes);
    if (amount == 0) return false;
    if (!std::exchange(has_released_, true)) free_before_release_ = free_bytes();
    return shrink_to(reserved_bytes_ - amount);
}

// The blocks initially lie beyond the end of the file, so that a copy of the directory does not
// include them. To free only some of them, the file must first be extended over all of them.
bool SpaceReserve::shrink_to(std::uint64_t bytes) {
    if (!open_file() || ::ftruncate(file_.get(), static_cast<off_t>(reserved_bytes_.load())) != 0 ||
        ::ftruncate(file_.get(), static_cast<off_t>(bytes)) != 0) {
        return false;
    }
    reserved_bytes_ = bytes;
    return true;
}

// This has no effect if the file system cannot reserve space.
void SpaceReserve::grow_to(std::uint64_t bytes) {
    if (bytes <= reserved_bytes_ || !open_file()) return;
    ::fallocate(file_.get(), FALLOC_FL_KEEP_SIZE, 0, static_cast<off_t>(bytes));
    // A failed call may still have allocated some blocks.
    reserved_bytes_ = std::min(bytes, allocated_bytes(file_.get()));
}

bool SpaceReserve::open_file() {
    if (file_.get() < 0) {
        file_ = Descriptor(
            ::openat(folder_, reserve_name, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
    }
    return file_.get() >= 0;
}

// The caller holds the lock, because blocks that are being reserved appear in neither figure.
Space::FileUsage SpaceReserve::measure() const {
    const Space::FileUsage now = measure_space(folder_, reserved_bytes_);
    available_with_pending_ = now.free_bytes + now.file_bytes + pending_bytes_;
    return now;
}

Space::FileUsage SpaceReserve::space() const {
    const std::lock_guard guard(mutex_);
    return measure();
}

std::uint64_t SpaceReserve::available_with_pending() const {
    if (const std::unique_lock lock(mutex_, std::try_to_lock); lock) measure();
    return available_with_pending_;
}

std::uint64_t SpaceReserve::available_bytes() const {
    const Space::FileUsage now = space();
    return now.free_bytes + now.file_bytes;
}

}  // namespace gavel::persistence
