#pragma once

#include <cstdint>

namespace gavel::statemachine {

// Describes how full the deduplication tables are.
struct DeduplicationUsage {
    std::uint64_t plain_keys{};
    std::uint64_t clients{};  // This counts the client IDs of sequenced keys.
    // Ordinary writes with a new plain key are refused once `used` reaches `capacity`. Both count
    // bytes from level 8 on. Below that they count the keys that are too young to be dropped.
    std::uint64_t used{};
    std::uint64_t capacity{};
};

}  // namespace gavel::statemachine
