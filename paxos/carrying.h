#pragma once

#include <algorithm>
#include <cstdint>

namespace gavel::paxos {

// How much longer than a small message a large one is waited for before it is sent again. A copy of
// what is still on its way would hold up all behind it, and so cause more copies.
class Carrying {
public:
    // So many bytes have to pass a line, which may be slow.
    void allow_for(std::uint64_t bytes) {
        ms_ = std::clamp(bytes / slow_bytes_per_ms, ms_, ms_max);
    }
    // The line may be slower still.
    void on_copy() { ms_ = std::min(2 * ms_, ms_max); }

    [[nodiscard]] std::uint64_t ms() const { return ms_; }

private:
    static constexpr std::uint64_t slow_bytes_per_ms = 2'048;
    static constexpr std::uint64_t ms_max = 4'000;  // What was really lost waits that long.

    std::uint64_t ms_ = 0;
};

}  // namespace gavel::paxos
