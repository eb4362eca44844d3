#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "core/request_types.h"
#include "paxos/types.h"

namespace gavel::core {

inline paxos::Tick deadline_after(paxos::Tick now, std::chrono::milliseconds timeout) {
    return now + static_cast<std::uint64_t>(std::max<std::int64_t>(timeout.count(), 0));
}

// The rules by which open requests of all kinds fail at one moment.
struct Expiry {
    // A restarting member is back within this time, and most clients are still waiting.
    static constexpr std::uint64_t without_majority_ms = 2'000;

    paxos::Tick now{};
    bool has_left{};
    bool hears_leader{};
    bool lacks_majority{};

    bool is_past(paxos::Tick deadline) const { return has_left || deadline <= now; }
    bool is_hopeless(paxos::Tick received_at) const {
        return lacks_majority && now - received_at >= without_majority_ms;
    }
    // Returns the failure of a request that never reached a leader.
    Failure unsent() const {
        return {has_left ? Failure::Kind::shutting_down : Failure::Kind::no_leader};
    }
    // Returns the failure of a request that got no confirmation in time.
    Failure unconfirmed() const {
        return hears_leader && !has_left ? Failure{Failure::Kind::timed_out} : unsent();
    }
};

}  // namespace gavel::core
