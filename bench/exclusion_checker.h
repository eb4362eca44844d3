#pragma once

#include <cstdint>
#include <map>

namespace gavel::bench {

// Checks mutual exclusion as the clients of one thread see it. A hold lasts from the response
// that grants the lock until the client sends the release or considers the lock lost.
class ExclusionChecker {
public:
    void begin_hold(std::uint64_t lock, std::uint64_t token);
    void end_hold(std::uint64_t lock);

    // Counts the holds that began while another client held the same lock.
    std::uint64_t overlaps() const { return overlaps_; }
    // Counts the holds whose fencing token was not above all earlier ones of the same lock.
    std::uint64_t stale_tokens() const { return stale_tokens_; }

private:
    struct Lock {
        std::uint64_t holders{};
        std::uint64_t highest_token{};
    };

    std::map<std::uint64_t, Lock> locks_;
    std::uint64_t overlaps_{};
    std::uint64_t stale_tokens_{};
};

}  // namespace gavel::bench
