#pragma once

#include <chrono>
#include <cstdint>
#include <string>

namespace gavel::bench {

enum class KeyMode : std::uint8_t {
    sequenced,  // The CLI and the client libraries send these.
    plain,      // Each write has a unique text, as a script or a proxy would send.
    none,
};

// Creates the idempotency keys of one client, which has at most one write in flight.
class IdempotencyKeys {
public:
    using Clock = std::chrono::steady_clock;

    // The client id is random.
    explicit IdempotencyKeys(KeyMode mode);

    // Starts a new write and returns the key for all of its attempts, or "" for KeyMode::none.
    std::string next(Clock::time_point now);

    // Records the Gavel-Revision of any response.
    void observe(std::uint64_t revision);

    // Handles a response with the code idempotency-key-expired. Returns whether the open write
    // certainly was not executed, so that it can be sent again with the next key.
    bool on_expired(std::uint64_t revision, std::chrono::milliseconds retained,
                    Clock::time_point now);

private:
    KeyMode mode_;
    std::string client_;
    std::uint64_t sequence_{};
    std::uint64_t revision_{};
    Clock::time_point first_attempt_{};
};

}  // namespace gavel::bench
