#include "persistence/state/row_folder.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <utility>

#include "persistence/failure.h"

namespace gavel::persistence {
namespace {

constexpr const char* reserve_name = "reserve";

// Connections may have used up all descriptors, but excess connections are closed soon.
Descriptor open_with_retry(int folder, const char* name, int flags) {
    constexpr int tries_max = 10'000;
    for (int tries = 0;; ++tries) {
        const int file = ::openat(folder, name, flags | O_CLOEXEC, 0600);
        if (file >= 0 || (errno != EMFILE && errno != ENFILE) || tries == tries_max)
            return Descriptor(file);
        ::usleep(1'000);
    }
}

Descriptor open_row_folder(const std::filesystem::path& path) {
    Descriptor folder = open_with_retry(AT_FDCWD, path.c_str(), O_RDONLY | O_DIRECTORY);
    if (folder.get() < 0) throw DiskError{"open its directory", errno};
    return folder;
}

}  // namespace

SpaceReserve::SpaceReserve(int folder) : folder_(folder) {
    struct stat info{};
    if (::fstatat(folder_, reserve_name, &info, AT_SYMLINK_NOFOLLOW) != 0) return;
    reserved_bytes_ = static_cast<std::uint64_t>(info.st_blocks) * S_BLKSIZE;
    open_file();  // An open file keeps its blocks even if it is deleted.
}

void SpaceReserve::maintain(std::uint64_t bytes_max) {
    const std::lock_guard guard(mutex_);
    if (!open_file()) return;
    // Version 0.3.0 may have reserved more. The margin is for the file system's own blocks.
    if (reserved_bytes_ > target_bytes + target_bytes / 64) shrink_to(target_bytes);
    const std::uint64_t wanted = std::min({target_bytes, bytes_max, free_bytes() / 2});
    if (reserved_bytes_ < wanted / 4 * 3) grow_to(wanted);
}

void SpaceReserve::refill() {
    const std::lock_guard guard(mutex_);
    if (file_.get() < 0) return;  // Only maintain() creates the reserve.
    has_released_ = false;
    const std::uint64_t free = free_bytes();
    grow_to(std::min(target_bytes, reserved_bytes_ + free - std::min(free, log_headroom_)));
}

// The last free blocks are left to the log.
void SpaceReserve::before_write(std::uint64_t bytes) {
    if (free_bytes() < reserved_bytes_ + bytes) release(bytes);
}

// Each failure may wait for the file system's journal, so even a small write releases a megabyte.
void SpaceReserve::release_or_throw(const char* operation, int code, std::uint64_t bytes) {
    constexpr std::uint64_t release_bytes_min = 1U << 20U;
    const DiskError error{operation, code};
    if (!error.is_for_want_of_room() || !release(std::max(bytes, release_bytes_min)))
        throw DiskError(error);
}

// Returns false if nothing could be released.
bool SpaceReserve::release(std::uint64_t bytes) {
    constexpr std::uint64_t block_bytes = 4'096;
    const std::lock_guard guard(mutex_);
    const std::uint64_t amount = std::min<std::uint64_t>(
        reserved_bytes_, (bytes + block_bytes - 1) / block_bytes * block_bytes);
    if (amount == 0) return false;
    if (!std::exchange(has_released_, true)) log_headroom_ = log_headroom_max;
    log_headroom_ = std::min(log_headroom_, free_bytes());
    return shrink_to(reserved_bytes_ - amount);
}

// The blocks initially lie beyond the end of the file, so that a copy of the directory does not
// include them. To free only some of them, the file must first be extended over all of them.
bool SpaceReserve::shrink_to(std::uint64_t bytes) {
    if (::ftruncate(file_.get(), static_cast<off_t>(reserved_bytes_.load())) != 0 ||
        ::ftruncate(file_.get(), static_cast<off_t>(bytes)) != 0) {
        return false;
    }
    reserved_bytes_ = bytes;
    return true;
}

// This has no effect if the file system cannot reserve space.
void SpaceReserve::grow_to(std::uint64_t bytes) {
    if (bytes <= reserved_bytes_) return;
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

RowFolder::RowFolder(const std::filesystem::path& path) : folder_(open_row_folder(path)) {}

Descriptor RowFolder::open(const std::string& name) const {
    Descriptor file = open_with_retry(folder_.get(), name.c_str(), O_RDONLY);
    if (file.get() < 0) throw DiskError{"open a row file", errno};
    return file;
}

bool RowFolder::lacks(const std::string& name) const {
    struct stat info{};
    return ::fstatat(folder_.get(), name.c_str(), &info, 0) != 0 && errno == ENOENT;
}

// XFS needs free blocks even for an empty file.
Descriptor RowFolder::create(const std::string& name) {
    for (;;) {
        Descriptor file = open_with_retry(folder_.get(), name.c_str(), O_RDWR | O_CREAT | O_TRUNC);
        if (file.get() < 0 && errno == ENOENT)
            file = Descriptor(::memfd_create("rows", MFD_CLOEXEC));
        if (file.get() >= 0) return file;
        reserve_.release_or_throw("create a row file", errno);
    }
}

void RowFolder::write(const Descriptor& file, std::string_view bytes, std::uint64_t at) {
    const std::uint64_t total = bytes.size();
    reserve_.before_write(total);
    while (!bytes.empty()) {
        const ssize_t written =
            ::pwrite(file.get(), bytes.data(), bytes.size(), static_cast<off_t>(at));
        if (written > 0) {
            bytes.remove_prefix(static_cast<std::size_t>(written));
            at += static_cast<std::uint64_t>(written);
        } else if (const int code = written == 0 ? ENOSPC : errno; code != EINTR) {
            reserve_.release_or_throw("write a row file", code, bytes.size());
        }
    }
    reserve_.add_pending(total);
}

bool RowFolder::rename(const std::string& from, const std::string& to) {
    while (::renameat(folder_.get(), from.c_str(), folder_.get(), to.c_str()) != 0) {
        if (errno == ENOENT) return false;
        reserve_.release_or_throw("rename a row file", errno);
    }
    return true;
}

void RowFolder::remove(const std::string& name) const noexcept {
    ::unlinkat(folder_.get(), name.c_str(), 0);
}

void RowFolder::sync() const {
    if (::fsync(folder_.get()) != 0) throw DiskError{"sync its directory", errno};
}

void RowFolder::sync_free_space() const {
    try {
        sync();
    } catch (const DiskError& error) {
        if (!error.is_for_want_of_room()) throw;
    }
}

}  // namespace gavel::persistence
