#pragma once

#include <cstdint>
#include <filesystem>
#include <vector>

namespace gavel::daemon {

// One bound on the memory of this process.
struct MemoryLimit {
    enum class Source : std::uint8_t { machine, cgroup, data_rlimit, address_space_rlimit };

    Source source{};
    std::uint64_t bytes{};
    // What the kernel cannot reclaim, of all processes under this limit. It excludes the page cache
    // and mapped files.
    std::uint64_t used{};

    bool operator==(const MemoryLimit&) const = default;
};

// Reads the machine's memory, the limits of this process's cgroup and of its ancestors (v1 and v2),
// and its resource limits, from `proc` and the cgroup mounts below `root`. A limit that is not set
// or cannot be read is left out. Mapped files count against RLIMIT_AS with `mapped_min` at least.
std::vector<MemoryLimit> read_memory_limits(const std::filesystem::path& root,
                                            std::uint64_t mapped_min = 0);

// Returns the address space of this process that is neither heap nor stacks: mostly mapped files.
std::uint64_t read_mapped_bytes(const std::filesystem::path& root);

}  // namespace gavel::daemon
