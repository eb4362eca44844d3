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
class BreakDetector {
public:
    BreakDetector(std::string lock, std::string session, std::uint64_t token);

    // `unknown` means that no member responded in time.
    enum class Status { intact, broken, unknown };

    struct TimeLimits {
        std::chrono::milliseconds per_member{};  // This limits the attempt at one member.
        std::chrono::milliseconds total{};
    };

    // The next check continues at the revision where this one stopped.
    Status check(Client& client, TimeLimits limits);

private:
    using Deadline = std::chrono::steady_clock::time_point;

    Status read_events(Client& client, std::chrono::milliseconds per_member, Deadline deadline);

    std::string lock_;
    std::string session_;
    std::uint64_t token_;
    std::uint64_t since_;  // There was no break up to this revision.
    bool is_broken_ = false;
};

}  // namespace gavel::cli
