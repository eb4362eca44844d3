#include "persistence/volume.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <cerrno>
#include <system_error>

namespace gavel::persistence {
namespace {

// This covers both halves of the journal, and the transactions that truncate the log.
constexpr std::uint64_t log_reserve_bytes = 32ULL << 20;

// A failure is ignored here. Such a disk also fails its next write, which terminates the process.
struct stat stat_of(int file) {
    struct stat info{};
    if (::fstat(file, &info) != 0) info.st_nlink = 1;
    return info;
}

bool is_moved_or_deleted(int folder, const char* name, int file) {
    struct stat named{};
    struct stat opened{};
    if (::fstatat(folder, name, &named, 0) != 0) return errno == ENOENT;
    return ::fstat(file, &opened) == 0 &&
           (named.st_ino != opened.st_ino || named.st_dev != opened.st_dev);
}

Descriptor open_or_throw(const std::filesystem::path& path, int flags) {
    Descriptor file(::open(path.c_str(), flags | O_CLOEXEC));
    if (file.get() < 0) throw std::system_error(errno, std::generic_category(), path.string());
    return file;
}

}  // namespace

std::uint64_t allocated_bytes(int file) {
    return static_cast<std::uint64_t>(stat_of(file).st_blocks) * S_BLKSIZE;
}

std::uint64_t device_of(int file) { return stat_of(file).st_dev; }

bool is_unlinked(int file) { return stat_of(file).st_nlink == 0; }

Space::FileUsage measure_space(int file, std::uint64_t file_bytes) {
    Space::FileUsage space{.file_bytes = file_bytes};
    struct statvfs volume{};
    if (::fstatvfs(file, &volume) == 0 && volume.f_blocks != 0) {
        space.free_bytes = std::min(volume.f_bavail * volume.f_frsize, Space::unlimited);
        space.volume_bytes = std::min(volume.f_blocks * volume.f_frsize, Space::unlimited);
    }
    return space;
}

Volume::Volume(const std::filesystem::path& folder)
    : journal_(open_or_throw(folder / "log/journal", O_WRONLY)),
      log_(open_or_throw(folder / "log/data.mdb", O_WRONLY)),
      folder_(open_or_throw(folder, O_PATH)),
      state_folder_(::openat(folder_.get(), "state", O_PATH | O_CLOEXEC)) {}

// The next start also misses a file that was moved, or that survives only as a hard link elsewhere.
bool Volume::has_missing_path() const {
    return is_moved_or_deleted(folder_.get(), "log/journal", journal_.get()) ||
           is_moved_or_deleted(folder_.get(), "log/data.mdb", log_.get()) ||
           is_moved_or_deleted(folder_.get(), "state", state_folder_.get());
}

Space Volume::look(const Space::StateUsage& state) const {
    return {.log = log_space(),
            .state = state.space,
            .is_one_volume = device_of(log_.get()) == state.device,
            .has_lost_file = has_lost_log() || has_missing_path() || state.has_lost_file};
}

Space::FileUsage Volume::log_space() const {
    const auto size = static_cast<std::uint64_t>(stat_of(log_.get()).st_size);
    return measure_space(log_.get(), std::max(size, allocated_bytes(log_.get())));
}

void Volume::reserve_for_log(std::uint64_t bytes_max) {
    const auto end = static_cast<std::uint64_t>(stat_of(log_.get()).st_size);
    const std::uint64_t bytes = std::min(
        {log_reserve_bytes, log_space().free_bytes / 2, bytes_max - std::min(bytes_max, end)});
    if (bytes == 0 || reserved_to_ >= end + bytes / 4 * 3) return;
    if (::fallocate(log_.get(), FALLOC_FL_KEEP_SIZE, static_cast<off_t>(end),
                    static_cast<off_t>(bytes)) == 0) {
        reserved_to_ = end + bytes;
    }
}

}  // namespace gavel::persistence
