#pragma once

#include <cstdint>
#include <optional>

namespace gavel::api {

// The resource usage of this process, for the metrics.
struct ProcessStats {
    double cpu_seconds{};
    std::uint64_t resident_bytes{};
    std::uint64_t virtual_bytes{};
    std::uint64_t started_at{};  // The unit is seconds since 1970.
    std::uint64_t open_files{};
    std::uint64_t open_files_max{};
    std::uint64_t threads{};
};

// Returns nothing if /proc cannot be read.
std::optional<ProcessStats> read_process_stats();

}  // namespace gavel::api
