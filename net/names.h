#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "base/address.h"

// What this process knows of host names. The system's resolver blocks and cannot be interrupted, so
// each name is looked up on a thread of its own that nobody waits for. From any thread.
namespace gavel::net {

struct Known {
    // Numeric, in the resolver's order. They stay while the name server is silent or fails.
    std::vector<Address> addresses{};
    std::string trouble{};                             // Why the last lookup found none.
    bool is_pending{};                                 // A lookup is under way.
    std::chrono::steady_clock::time_point asked_at{};  // When the last lookup began.
};

// Begins a lookup, unless one is under way or has ended within the last second.
void look_up(const Address& address);
Known known_of(const Address& address);

}  // namespace gavel::net
