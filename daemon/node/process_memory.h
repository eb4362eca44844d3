#pragma once

#include <cstdint>
#include <filesystem>
#include <vector>

#include "core/policy/memory_policy.h"

namespace gavel::daemon {

// Reads the machine's memory, the limits of this process's cgroup and of its ancestors (v1 and v2),
// and its resource limits, from `proc` and the cgroup mounts below `root`. A limit that is not set
// or cannot be read is left out.
std::vector<core::MemoryLimit> read_memory_limits(const std::filesystem::path& root);

// Returns freed pages to the kernel at once. The allocator would keep them for ten seconds, and
// other threads cannot use them meanwhile. Any thread may call this.
void release_freed_memory();

}  // namespace gavel::daemon
