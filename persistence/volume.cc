#include "persistence/volume.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <system_error>

namespace gavel::persistence {
namespace {

// This covers both halves of the journal, and the transactions that truncate the log.
constexpr std::uint64_t log_reserve_bytes = 32ULL << 20;

// A failure is ignored here. Such a disk also fails its next write, which terminates the process.
struct stat facts_of(int file) {
    struct stat facts {};
    if (::fstat(file, &facts) != 0) facts.st_nlink = 1;
    return facts;
}

bool leads_elsewhere(int folder, const char* name, int file) {
    struct stat named {};
    struct stat opened {};
    if (::fstatat(folder, name, &named, 0) != 0) return errno == ENOENT;
    return ::fstat(file, &opened) == 0 &&
           (named.st_ino != opened.st_ino || named.st_dev != opened.st_dev);
}

}  // namespace

std::uint64_t allocated_bytes(int file) {
    return static_cast<std::uint64_t>(facts_of(file).st_blocks) * S_BLKSIZE;
}

std::uint64_t device_of(int file) { return facts_of(file).st_dev; }

bool has_no_name(int file) { return facts_of(file).st_nlink == 0; }

Space::OfFile space_beside(int file, std::uint64_t file_bytes) {
    Space::OfFile space{.file_bytes = file_bytes};
    struct statvfs volume {};
    if (::fstatvfs(file, &volume) == 0 && volume.f_blocks != 0) {
        space.free_bytes = std::min(volume.f_bavail * volume.f_frsize, Space::boundless);
        space.volume_bytes = std::min(volume.f_blocks * volume.f_frsize, Space::boundless);
    }
    return space;
}

Volume::Volume(const std::filesystem::path& folder)
    : journal_(folder / "log/journal"),
      log_(folder / "log/data.mdb"),
      folder_(::open(folder.c_str(), O_PATH | O_CLOEXEC)),
      state_folder_(::openat(folder_, "state", O_PATH | O_CLOEXEC)) {
    if (folder_ < 0) throw std::system_error(errno, std::generic_category(), folder.string());
}

Volume::~Volume() {
    ::close(state_folder_);
    ::close(folder_);
}

// The next start also misses a file that was moved, or that survives only as a hard link elsewhere.
bool Volume::lacks_a_name() const {
    return journal_.has_lost_its_name(folder_, "log/journal") ||
           log_.has_lost_its_name(folder_, "log/data.mdb") ||
           leads_elsewhere(folder_, "state", state_folder_);
}

Space Volume::look(const Space::OfState& state) const {
    return {.log = log_.space(),
            .state = state.space,
            .is_one_volume = log_.device() == state.device,
            .lost_a_file = has_lost_the_log() || lacks_a_name() || state.lost_a_file};
}

void Volume::reserve_for_log(std::uint64_t bytes_max) {
    log_.reserve(log_reserve_bytes, bytes_max);
}

VolumeFile::VolumeFile(const std::filesystem::path& path)
    : file_(::open(path.c_str(), O_WRONLY | O_CLOEXEC)) {
    if (file_ < 0) throw std::system_error(errno, std::generic_category(), path.string());
}

VolumeFile::~VolumeFile() { ::close(file_); }

Space::OfFile VolumeFile::space() const {
    return space_beside(file_, std::max(size(), allocated_bytes(file_)));
}

bool VolumeFile::has_lost_its_name(int folder, const char* name) const {
    return leads_elsewhere(folder, name, file_);
}

std::uint64_t VolumeFile::size() const {
    return static_cast<std::uint64_t>(facts_of(file_).st_size);
}

void VolumeFile::reserve(std::uint64_t ahead, std::uint64_t bytes_max) {
    const std::uint64_t end = size();
    const std::uint64_t bytes =
        std::min({ahead, space().free_bytes / 2, bytes_max - std::min(bytes_max, end)});
    if (bytes == 0 || reserved_to_ >= end + bytes / 4 * 3) return;
    if (::fallocate(file_, FALLOC_FL_KEEP_SIZE, static_cast<off_t>(end),
                    static_cast<off_t>(bytes)) == 0) {
        reserved_to_ = end + bytes;
    }
}

}  // namespace gavel::persistence
