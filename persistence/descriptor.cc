#include "persistence/descriptor.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <string>

#include "persistence/failure.h"

namespace gavel::persistence {

std::uint64_t size_of(const Descriptor& file) {
    struct stat info {};
    if (::fstat(file.get(), &info) != 0) throw DiskError{"read the size of a row file", errno};
    return static_cast<std::uint64_t>(info.st_size);
}

bool write_slice(int file, std::uint64_t at, std::uint64_t bytes) {
    constexpr unsigned and_wait =
        SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
    return ::sync_file_range(file, static_cast<off_t>(at), static_cast<off_t>(bytes), and_wait) ==
               0 ||
           errno == ENOSYS || errno == EPERM || errno == EOPNOTSUPP;
}

// A discard takes about 0.6 ms per MiB. After a failure, closing the file frees the rest.
void free_in_steps(const Descriptor& file) {
    constexpr std::uint64_t step_bytes_min = 2U << 20U;
    constexpr std::uint64_t steps_max = 512;  // Even a small step may wait for the disk.
    struct stat info {};
    if (::fstat(file.get(), &info) != 0 || info.st_nlink != 0) return;
    auto left = static_cast<std::uint64_t>(info.st_size);
    const std::uint64_t step = std::max(step_bytes_min, left / steps_max);
    if (left <= step) return;
    // A start opens its files read-only.
    const std::string path = "/proc/self/fd/" + std::to_string(file.get());
    const Descriptor writable(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
    while (left > step && ::ftruncate(writable.get(), static_cast<off_t>(left - step)) == 0)
        left -= step;
}

}  // namespace gavel::persistence
