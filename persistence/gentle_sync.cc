#include "persistence/gentle_sync.h"

#include <dlfcn.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

namespace gavel::persistence {
namespace {

thread_local bool syncs_gently = false;

// False: a write has failed, and errno says why. The system tells that only once, so the sync that
// follows would succeed.
bool write_in_slices(int file) {
    // A sync of the log waits behind two slices: one for its write, and one for its flush.
    constexpr off_t slice_bytes_min = 256 << 10;
    constexpr off_t slices_max = 2'048;  // Each waits for the disk, however little it has.
    constexpr unsigned and_wait =
        SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
    struct stat status {};
    if (::fstat(file, &status) != 0) return true;
    const off_t slice = std::max(slice_bytes_min, status.st_size / slices_max);
    for (off_t at = 0; at < status.st_size; at += slice) {
        if (::sync_file_range(file, at, slice, and_wait) == 0) continue;
        return errno == ENOSYS || errno == EPERM || errno == EOPNOTSUPP;
    }
    return true;
}

}  // namespace

GentleSync::GentleSync() { syncs_gently = true; }
GentleSync::~GentleSync() { syncs_gently = false; }

}  // namespace gavel::persistence

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name)
extern "C" int fdatasync(int file) {
    using namespace gavel::persistence;  // NOLINT(google-build-using-namespace)
    static const auto of_the_system = reinterpret_cast<int (*)(int)>(  // NOLINT
        ::dlsym(RTLD_NEXT, "fdatasync"));
    if (syncs_gently && !write_in_slices(file)) return -1;
    return of_the_system(file);
}
