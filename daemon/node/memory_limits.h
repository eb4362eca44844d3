#pragma once

#include <cstdint>
#include <filesystem>
#include <vector>

#include "core/policy/memory_policy.h"

namespace gavel::daemon {

// Reads the machine's memory, the limits of this process's cgroup and of its ancestors (v1 and v2),
// and its resource limits, from `proc` and the cgroup mounts below `root`. A limit that is not set
// or cannot be read is left out. Mapped files count against RLIMIT_AS with `mapped_min` at least.
std::vector<core::MemoryLimit> read_memory_limits(const std::filesystem::path& root,
                                                  std::uint64_t mapped_min = 0);

// Returns the address space of this process that is neither heap nor stacks: mostly mapped files.
std::uint64_t read_mapped_bytes(const std::filesystem::path& root);

}  // namespace gavel::daemon
