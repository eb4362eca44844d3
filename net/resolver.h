#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "base/address.h"

// This is the process's DNS cache. The system's resolver blocks and cannot be interrupted, so each
// name is looked up on a detached thread. The functions may be called from any thread.
namespace gavel::net {

struct Resolution {
    // The IP addresses are in the resolver's order. They are kept while the DNS server fails or
    // does not respond.
    std::vector<Address> addresses{};
    std::string error{};  // This says why the last lookup found no address.
    bool is_pending{};    // A lookup is in progress.
    std::chrono::steady_clock::time_point started_at{};  // The last lookup started at this time.
};

// Starts a lookup, unless one is in progress or finished within the last second.
void look_up(const Address& address);
Resolution resolution_of(const Address& address);

}  // namespace gavel::net
