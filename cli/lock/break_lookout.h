#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "cli/client/client.h"

namespace gavel::cli {

// Detects whether a lock that a session was granted has been broken. It is not enough that the
// session no longer holds it, because the session may have released it or expired. A forced release
// can go unreported if the history drops it, or if the command acquires the lock again, before the
// next check. `gavel lock` owns the detector, and one thread uses it at a time.
class BreakLookout {
public:
    BreakLookout(std::string lock, std::string session, std::uint64_t token);

    // `unknown` means that no member responded in time.
    enum class Sight { no_break, a_break, none };

    struct Patience {
        std::chrono::milliseconds each{};  // This limits the attempt at one member.
        std::chrono::milliseconds all{};
    };

    // The next check continues at the revision where this one stopped.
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
