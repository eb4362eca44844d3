#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "base/address.h"

namespace gavel::daemon {

// What became of an attempt to connect.
struct Knock {
    Address at{};
    bool answered{};     // Something listens there.
    std::string said{};  // Otherwise: the system's words, or that no answer came in time.
    bool is_unknown{};   // The name led to no address, so nobody was asked.
};
// All at once. Each numeric address has `within`, counted from the end of its lookup.
std::vector<Knock> knock_at(const std::vector<Address>& addresses,
                            std::chrono::milliseconds within);

}  // namespace gavel::daemon
