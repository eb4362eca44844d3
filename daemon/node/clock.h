#pragma once

#include <chrono>
#include <cstdint>

#include "paxos/types.h"
#include "statemachine/types.h"

namespace gavel::daemon {

// Never goes back; counts from an arbitrary moment.
inline paxos::Tick monotonic_now() {
    const auto now = std::chrono::steady_clock::now().time_since_epoch();
    return {static_cast<std::uint64_t>(now / std::chrono::milliseconds(1))};
}

// What a client's clock shows; may jump.
inline statemachine::TimeMs wall_now() {
    return std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
}

}  // namespace gavel::daemon
