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

// The log's: both halves of the journal, and the transactions that cut. The state's: the history,
// which goes on changing while the state may not grow, and some commits.
constexpr std::uint64_t log_reserve_bytes = 32ULL << 20;
constexpr std::uint64_t state_reserve_bytes = 64ULL << 20;
// And what one delete writes anew as the past of keys: no more than there is, nor than is kept.
constexpr std::uint64_t delete_reserve_bytes = 256ULL << 20;

// A disk that cannot even tell this fails its next write, too, which ends the member.
struct stat facts_of(int file) {
    struct stat facts {};
    if (::fstat(file, &facts) != 0) facts.st_nlink = 1;
    return facts;
}

}  // namespace

Volume::Volume(const std::filesystem::path& folder)
    : journal_(folder / "log/journal"),
      log_(folder / "log/data.mdb"),
      state_(folder / "state/data.mdb") {}

Space Volume::look() const {
    return {.log = log_.space(),
            .state = state_.space(),
            .is_one_volume = log_.device() == state_.device(),
            .lost_a_file = journal_.is_removed() || log_.is_removed() || state_.is_removed()};
}

void Volume::reserve(std::uint64_t log_bytes_max, std::uint64_t state_bytes_max,
                     std::uint64_t unwritten_bytes) {
    log_.reserve(log_reserve_bytes, log_bytes_max);
    // A reserve is made anew only when a quarter of it is missing.
    state_.reserve(state_reserve_bytes + std::min(state_.size(), delete_reserve_bytes) +
                       unwritten_bytes / 3 * 4,
                   state_bytes_max);
}

Volume::OpenFile::OpenFile(const std::filesystem::path& path)
    : file_(::open(path.c_str(), O_WRONLY | O_CLOEXEC)) {
    if (file_ < 0) throw std::system_error(errno, std::generic_category(), path.string());
}

Volume::OpenFile::~OpenFile() { ::close(file_); }

Space::OfFile Volume::OpenFile::space() const {
    const auto facts = facts_of(file_);
    Space::OfFile space{.file_bytes = static_cast<std::uint64_t>(
                            std::max(facts.st_size, facts.st_blocks * S_BLKSIZE))};
    struct statvfs volume {};
    if (::fstatvfs(file_, &volume) == 0 && volume.f_blocks != 0) {
        space.free_bytes = std::min(volume.f_bavail * volume.f_frsize, Space::boundless);
        space.volume_bytes = std::min(volume.f_blocks * volume.f_frsize, Space::boundless);
    }
    return space;
}

std::uint64_t Volume::OpenFile::size() const {
    return static_cast<std::uint64_t>(facts_of(file_).st_size);
}

std::uint64_t Volume::OpenFile::device() const { return facts_of(file_).st_dev; }

bool Volume::OpenFile::is_removed() const { return facts_of(file_).st_nlink == 0; }

void Volume::OpenFile::reserve(std::uint64_t ahead, std::uint64_t bytes_max) {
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
