#include "persistence/legacy/sliced_sync.h"

#include <dlfcn.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>

#include "persistence/descriptor.h"

namespace gavel::persistence {
namespace {

thread_local bool syncs_in_slices = false;

bool write_in_slices(int file) {
    // Each slice waits for the disk, however few dirty pages it has.
    constexpr std::uint64_t slices_max = 2'048;
    struct stat status {};
    if (::fstat(file, &status) != 0) return true;
    const auto size = static_cast<std::uint64_t>(status.st_size);
    const std::uint64_t slice = std::max(slice_bytes, size / slices_max);
    for (std::uint64_t at = 0; at < size; at += slice) {
        if (!write_slice(file, at, slice)) return false;
    }
    return true;
}

}  // namespace

SlicedSync::SlicedSync() { syncs_in_slices = true; }
SlicedSync::~SlicedSync() { syncs_in_slices = false; }

}  // namespace gavel::persistence

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name)
extern "C" int fdatasync(int file) {
    using namespace gavel::persistence;  // NOLINT(google-build-using-namespace)
    static const auto system_fdatasync = reinterpret_cast<int (*)(int)>(  // NOLINT
        ::dlsym(RTLD_NEXT, "fdatasync"));
    if (syncs_in_slices && !write_in_slices(file)) return -1;
    return system_fdatasync(file);
}
