#pragma once

#include <cstdint>
#include <optional>

namespace gavel::api {

// What this process takes of its machine.
struct ProcessUse {
    double cpu_seconds{};
    std::uint64_t resident_bytes{};
    std::uint64_t virtual_bytes{};
    std::uint64_t started_at{};  // In seconds since 1970.
    std::uint64_t open_files{};
    std::uint64_t open_files_max{};
    std::uint64_t threads{};
};

// None: /proc cannot be read.
std::optional<ProcessUse> use_of_this_process();

}  // namespace gavel::api
