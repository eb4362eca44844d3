#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <chrono>
#include <cstdint>
#include <deque>
#include <queue>
#include <vector>

#include "daemon/peers/cargo.h"

namespace gavel::daemon {

// The cargo that one connection has taken, and whose answer cannot be back yet. The protocol
// repeats on fixed timers, for it cannot tell a slow line from a loss. A copy of what is under way
// would hold up all behind it, and so cause more copies. Pure.
class UnderWay {
public:
    using Time = std::chrono::steady_clock::time_point;

    // What the receiver has dropped waits up to this much longer for its copy.
    static constexpr std::chrono::seconds way_back_max{4};

    bool holds(const Cargo& cargo) const { return queued_at_.contains(cargo); }
    bool empty() const { return queued_at_.empty(); }

    void on_queued(const Cargo& cargo, Time now) { queued_at_.emplace(cargo, now); }
    // They left the queue, in a frame that ends behind so many bytes of the connection.
    void on_framed(std::vector<Cargo> cargoes, std::uint64_t end);
    // So many bytes of the connection have reached the other side.
    void on_arrived(std::uint64_t bytes, Time now);

private:
    struct Framed {
        std::vector<Cargo> cargoes{};
        std::uint64_t end{};
    };
    struct ComingBack {
        Time until{};                  // It counts as under way so long.
        std::vector<Cargo> cargoes{};  // Those of one turn come back together.
        bool operator<(const ComingBack& other) const { return until > other.until; }
    };
    struct Hash {
        // The table mixes it further.
        std::size_t operator()(const Cargo& cargo) const {
            return (cargo.numbers[0] << 32U) ^ cargo.numbers[1] ^ (cargo.numbers[2] << 16U) ^
                   (cargo.numbers[0] >> 32U);
        }
    };

    boost::unordered_flat_map<Cargo, Time, Hash> queued_at_;
    std::deque<Framed> frames_;
    std::priority_queue<ComingBack> coming_back_;  // The earliest on top.
};

}  // namespace gavel::daemon
