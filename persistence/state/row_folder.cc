#include "persistence/state/row_folder.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>

#include "persistence/failure.h"

namespace gavel::persistence {
namespace {

constexpr const char* reserve_name = "reserve";
constexpr const char* next_reserve_name = "reserve.new";
constexpr std::uint64_t wanted_at_first_bytes = 256U << 20U;
constexpr std::uint64_t left_to_the_log_bytes = 16U << 20U;
constexpr std::uint64_t given_for_a_name_bytes = 64U << 10U;

// Connections may have taken the descriptors. Those that are too many end soon.
Descriptor open_patiently(int folder, const char* name, int flags) {
    constexpr int tries_max = 10'000;
    for (int tries = 0;; ++tries) {
        const int file = ::openat(folder, name, flags | O_CLOEXEC, 0600);
        if (file >= 0 || (errno != EMFILE && errno != ENFILE) || tries == tries_max)
            return Descriptor(file);
        ::usleep(1'000);
    }
}

}  // namespace

Descriptor::~Descriptor() {
    if (number_ >= 0) ::close(number_);
}

std::uint64_t size_of(const Descriptor& file) {
    struct stat facts {};
    if (::fstat(file.get(), &facts) != 0) throw DiskError{"read the size of a row file", errno};
    return static_cast<std::uint64_t>(facts.st_size);
}

// A discard takes some 0.6 ms a MiB. What a failure leaves goes when the file is closed.
void free_in_steps(const Descriptor& file) {
    constexpr std::uint64_t step_bytes_min = 2U << 20U;
    constexpr std::uint64_t steps_max = 512;  // Each may wait for the disk, however small it is.
    struct stat facts {};
    if (::fstat(file.get(), &facts) != 0 || facts.st_nlink != 0) return;
    auto left = static_cast<std::uint64_t>(facts.st_size);
    const std::uint64_t step = std::max(step_bytes_min, left / steps_max);
    if (left <= step) return;
    // A start opens its files only to be read.
    const std::string path = "/proc/self/fd/" + std::to_string(file.get());
    const Descriptor writable(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
    while (left > step && ::ftruncate(writable.get(), static_cast<off_t>(left - step)) == 0)
        left -= step;
}

RowFolder::RowFolder(const std::filesystem::path& place)
    : folder_(open_patiently(AT_FDCWD, place.c_str(), O_RDONLY | O_DIRECTORY)) {
    if (folder_.get() < 0) throw DiskError{"open its directory", errno};
    struct stat facts {};
    if (::fstatat(folder_.get(), reserve_name, &facts, AT_SYMLINK_NOFOLLOW) != 0) return;
    reserved_bytes_ = static_cast<std::uint64_t>(facts.st_blocks) * S_BLKSIZE;
    open_reserve();  // So its blocks stay, if somebody removes it.
    // Until it is told. What the last run has left in other files came from the reserve, too.
    wanted_bytes_ = reserved_bytes_ + wanted_at_first_bytes;
}

Descriptor RowFolder::open(const std::string& name) const {
    Descriptor file = open_patiently(folder_.get(), name.c_str(), O_RDONLY);
    if (file.get() < 0) throw DiskError{"open a row file", errno};
    return file;
}

Descriptor RowFolder::open_to_write(const std::string& name) const {
    Descriptor file = open_patiently(folder_.get(), name.c_str(), O_WRONLY);
    if (file.get() < 0 && errno != ENOENT) throw DiskError{"open a row file", errno};
    return file;
}

bool RowFolder::lacks(const std::string& name) const {
    struct stat facts {};
    return ::fstatat(folder_.get(), name.c_str(), &facts, 0) != 0 && errno == ENOENT;
}

// XFS wants free blocks even for an empty file.
Descriptor RowFolder::create(const std::string& name) {
    for (;;) {
        Descriptor file = open_patiently(folder_.get(), name.c_str(), O_RDWR | O_CREAT | O_TRUNC);
        if (file.get() < 0 && errno == ENOENT)
            file = Descriptor(::memfd_create("rows", MFD_CLOEXEC));
        if (file.get() >= 0) return file;
        give_or_throw("create a row file", errno, given_for_a_name_bytes);
    }
}

bool RowFolder::rename(const std::string& from, const std::string& to) {
    while (::renameat(folder_.get(), from.c_str(), folder_.get(), to.c_str()) != 0) {
        if (errno == ENOENT) return false;
        give_or_throw("rename a row file", errno, given_for_a_name_bytes);
    }
    return true;
}

std::uint64_t RowFolder::remove(const std::string& name) const noexcept {
    struct stat facts {};
    ::fstatat(folder_.get(), name.c_str(), &facts, AT_SYMLINK_NOFOLLOW);
    const bool is_gone = ::unlinkat(folder_.get(), name.c_str(), 0) == 0;
    return is_gone ? static_cast<std::uint64_t>(facts.st_size) : 0;
}

bool RowFolder::free_front(const std::string& name, std::uint64_t bytes) {
    const Descriptor file = open_patiently(folder_.get(), name.c_str(), O_WRONLY);
    constexpr int hole = FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE;
    if (::fallocate(file.get(), hole, 0, static_cast<off_t>(bytes)) == 0) return true;
    if (errno == EOPNOTSUPP) makes_holes_ = false;
    return false;
}

void RowFolder::sync() const {
    if (::fsync(folder_.get()) != 0) throw DiskError{"sync its directory", errno};
}

void RowFolder::show_what_is_free() const {
    try {
        sync();
    } catch (const DiskError& error) {
        if (!error.is_for_want_of_room()) throw;
    }
}

void RowFolder::write(const Descriptor& file, std::string_view bytes, std::uint64_t at) {
    // The last free blocks are the log's.
    if (!gives_in_vain() && free_bytes() < reserved_bytes_ + bytes.size()) give(bytes.size());
    const std::uint64_t all = bytes.size();
    while (!bytes.empty()) {
        const ssize_t written =
            ::pwrite(file.get(), bytes.data(), bytes.size(), static_cast<off_t>(at));
        if (written > 0) {
            bytes.remove_prefix(static_cast<std::size_t>(written));
            at += static_cast<std::uint64_t>(written);
        } else if (const int code = written == 0 ? ENOSPC : errno; code != EINTR) {
            give_or_throw("write a row file", code, bytes.size());
        }
    }
    given_in_vain_ = 0;
    draft_bytes_ += all;
}

// A call has failed. The gifts double, for each failure may wait for the volume's journal.
// Freeing blocks of the reserve does not help if inodes or ext4's root-reserved blocks are
// exhausted. After several attempts in vain, the member frees only what one write needs, every 30
// seconds.
void RowFolder::give_or_throw(const char* what, int code, std::uint64_t bytes) {
    const DiskError error{what, code};
    // What has defeated them may be over, though the volume is still full.
    constexpr std::chrono::seconds again_after{30};
    const auto now = std::chrono::steady_clock::now();
    if (!error.is_for_want_of_room() || (gives_in_vain() && now - given_at_ < again_after))
        throw DiskError(error);
    given_at_ = now;
    const std::uint64_t so_far = std::min(given_in_vain_.load(), given_in_vain_max);
    const std::uint64_t gift = std::max(bytes, std::min(so_far, given_in_vain_max - so_far));
    if (!give(gift)) throw DiskError(error);
    given_in_vain_ += gift;
}

void RowFolder::keep_reserve(std::uint64_t bytes, std::uint64_t bytes_max) {
    const std::lock_guard guard(mutex_);
    wanted_bytes_ = bytes;  // Files that go make room for more than `bytes_max`.
    const std::uint64_t wanted = std::min({bytes, bytes_max, free_bytes() / 2});
    if (reserved_bytes_ < wanted / 4 * 3) grow_reserve(wanted);
}

// A new file takes its place, for a truncation would put the blocks before the file's end.
void RowFolder::shed_surplus(std::chrono::steady_clock::time_point now) {
    std::unique_lock lock(mutex_);
    const std::uint64_t before = reserved_bytes_;
    if (!needed_at_) remove(next_reserve_name);  // A crash may have left it.
    if (!needed_at_ || before <= wanted_bytes_ / 2 * 3) needed_at_ = now;
    if (now - *needed_at_ < surplus_lasts) return;
    needed_at_ = now;
    // The state may still need the surplus where the volume has little else.
    if (free_bytes() < 2 * before) return;
    const int folder = folder_.get();
    Descriptor other(
        ::openat(folder, next_reserve_name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
    if (other.get() < 0 ||
        ::fallocate(other.get(), FALLOC_FL_KEEP_SIZE, 0, static_cast<off_t>(wanted_bytes_)) != 0 ||
        ::renameat(folder, next_reserve_name, folder, reserve_name) != 0) {
        remove(next_reserve_name);
        return;
    }
    std::swap(reserve_, other);
    reserved_bytes_ = wanted_bytes_;
    lock.unlock();
    if (has_no_name(other.get()) && ::ftruncate(other.get(), static_cast<off_t>(before)) == 0)
        free_in_steps(other);
}

std::uint64_t RowFolder::refill_reserve(std::uint64_t freed_bytes) {
    const std::lock_guard guard(mutex_);
    has_given_ = false;
    const std::uint64_t before = reserved_bytes_;
    const std::uint64_t free = free_bytes();
    const std::uint64_t spare = free - std::min({free, free_before_giving_, left_to_the_log_bytes});
    // Files take whole blocks, and so do the gifts of the reserve.
    const std::uint64_t rounded = freed_bytes + freed_bytes / 16 + (256U << 10U);
    if (freed_bytes != 0) grow_reserve(std::min(wanted_bytes_, before + std::min(rounded, spare)));
    return freed_bytes - std::min(freed_bytes, std::max(before, reserved_bytes_.load()) - before);
}

// False: it has none.
bool RowFolder::give(std::uint64_t bytes) {
    constexpr std::uint64_t block_bytes = 4'096;
    const std::lock_guard guard(mutex_);
    const std::uint64_t given = std::min<std::uint64_t>(
        reserved_bytes_, (bytes + block_bytes - 1) / block_bytes * block_bytes);
    if (given != 0 && !std::exchange(has_given_, true)) free_before_giving_ = free_bytes();
    if (given == 0 || !cut_reserve(reserved_bytes_ - given)) return false;
    return true;
}

// The blocks lie behind the file's end at first, so that a copy of a roomy directory does not grow
// by them. A truncation frees only some of them if the file first covers them all.
bool RowFolder::cut_reserve(std::uint64_t bytes) {
    if (!open_reserve() ||
        ::ftruncate(reserve_.get(), static_cast<off_t>(reserved_bytes_.load())) != 0 ||
        ::ftruncate(reserve_.get(), static_cast<off_t>(bytes)) != 0) {
        return false;
    }
    reserved_bytes_ = bytes;
    return true;
}

// A file system that cannot reserve is left as it is.
void RowFolder::grow_reserve(std::uint64_t bytes) {
    if (bytes <= reserved_bytes_ || !open_reserve()) return;
    ::fallocate(reserve_.get(), FALLOC_FL_KEEP_SIZE, 0, static_cast<off_t>(bytes));
    // A call that fails may have taken some.
    reserved_bytes_ = std::min(bytes, allocated_bytes(reserve_.get()));
}

bool RowFolder::open_reserve() {
    if (reserve_.get() < 0) {
        reserve_ = Descriptor(::openat(folder_.get(), reserve_name,
                                       O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
    }
    return reserve_.get() >= 0;
}

// Under the lock, for blocks on their way into the reserve are in neither figure.
Space::OfFile RowFolder::measure() const {
    const Space::OfFile now = space_beside(folder_.get(), reserved_bytes_);
    room_with_drafts_ = now.free_bytes + now.file_bytes + draft_bytes_;
    return now;
}

Space::OfFile RowFolder::space() const {
    const std::lock_guard guard(mutex_);
    return measure();
}

std::uint64_t RowFolder::room_with_drafts() const {
    if (const std::unique_lock lock(mutex_, std::try_to_lock); lock) measure();
    return room_with_drafts_;
}

std::uint64_t RowFolder::room() const {
    const Space::OfFile now = space();
    return now.free_bytes + now.file_bytes;
}

std::uint64_t RowFolder::free_bytes() const { return space_beside(folder_.get(), 0).free_bytes; }

std::uint64_t RowFolder::device() const { return device_of(folder_.get()); }

}  // namespace gavel::persistence
