#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "cli/client.h"

namespace gavel::cli {

// Finds out whether somebody has broken a lock that a session was granted. That the session holds
// it no more does not tell: it may have released it, or lapsed.
class BreakLookout {
public:
    BreakLookout(std::string lock, std::string session, std::uint64_t token);

    // False also if no member tells within that time. The next look goes on from there.
    bool sees_a_break(Client& client, std::chrono::milliseconds patience);

private:
    using Deadline = std::chrono::steady_clock::time_point;

    bool is_held(Client& client, Deadline deadline);
    void read_events(Client& client, Deadline deadline);

    std::string lock_;
    std::string session_;
    std::uint64_t since_;  // There was no break up to this revision.
    bool broken_ = false;
};

}  // namespace gavel::cli
