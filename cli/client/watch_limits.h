#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace gavel::cli {

// Chooses how long a watch waits for a silent member. The limits start short, so that the watch
// soon leaves a frozen member. They double after each round in which every endpoint timed out,
// because a slow link or a busy cluster would otherwise never deliver anything.
// Owned by one watch and used only on its thread.
class WatchLimits {
public:
    // A member sends a heartbeat at least every 2 s.
    static constexpr std::chrono::milliseconds shortest{3'500};
    // A member that is behind the watch's position waits up to 10 s before it responds.
    static constexpr std::chrono::milliseconds longest_opening{12'000};
    // Without a heartbeat, a member sends a bookmark every 15 s, and three may be missing.
    static constexpr std::chrono::milliseconds silence_without_heartbeat{50'000};

    explicit WatchLimits(std::size_t endpoints) : endpoints_(endpoints) {}

    // These limit the next stream's wait for its headers, and each pause after them.
    std::chrono::milliseconds opening() const;
    std::chrono::milliseconds silence() const;

    // The headers of the current stream have arrived.
    void on_open();
    // The current stream has delivered everything that the member had. This restores the limits.
    void on_caught_up();
    void on_end(std::chrono::nanoseconds duration, bool timed_out);

private:
    enum class Phase : std::uint8_t { opening, catching_up, caught_up };

    std::chrono::milliseconds lengthened(std::size_t timeouts,
                                         std::chrono::milliseconds longest) const;

    std::size_t endpoints_;
    Phase phase_ = Phase::opening;
    std::size_t opening_timeouts_ = 0;
    std::size_t catch_up_timeouts_ = 0;
};

}  // namespace gavel::cli
