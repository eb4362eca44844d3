#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "cli/client/client.h"

namespace gavel::cli {

// Finds out whether somebody has broken a lock that a session was granted. That the session holds
// it no more does not tell: it may have released it, or lapsed.
// A forced release can go unreported if the history drops it, or if the command acquires the lock
// again, before the next check.
class BreakLookout {
public:
    BreakLookout(std::string lock, std::string session, std::uint64_t token);

    enum class Sight { no_break, a_break, none };  // None: no member told in time.

    struct Patience {
        std::chrono::milliseconds each{};  // With one member.
        std::chrono::milliseconds all{};
    };

    // The next look goes on where this one has ended.
    Sight look(Client& client, Patience patience);

private:
    using Deadline = std::chrono::steady_clock::time_point;

    Sight read_events(Client& client, std::chrono::milliseconds each, Deadline deadline);

    std::string lock_;
    std::string session_;
    std::uint64_t token_;
    std::uint64_t since_;  // There was no break up to this revision.
    bool is_broken_ = false;
};

}  // namespace gavel::cli
