#pragma once

#include <algorithm>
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
    static constexpr std::chrono::milliseconds longest_silence{50'000};

    explicit WatchLimits(std::size_t endpoints) : endpoints_(endpoints) {}

    // These limit the next stream's wait for its headers, and each pause after them.
    std::chrono::milliseconds opening() const {
        return lengthened(opening_timeouts_, longest_opening);
    }
    std::chrono::milliseconds silence() const {
        return lengthened(catch_up_timeouts_, longest_silence);
    }

    // The headers of the current stream have arrived.
    void on_open() { phase_ = Phase::catching_up; }

    // The current stream has delivered everything that the member had. This restores the limits.
    void on_caught_up() {
        phase_ = Phase::caught_up;
        opening_timeouts_ = 0;
        catch_up_timeouts_ = 0;
    }

    void on_end(std::chrono::nanoseconds duration, bool timed_out) {
        // A connection or a handshake that takes too long is not reported as a timeout.
        if (phase_ == Phase::opening && duration >= opening()) ++opening_timeouts_;
        // Silence after the stream has caught up suggests a frozen member rather than a slow link.
        if (phase_ == Phase::catching_up && timed_out) ++catch_up_timeouts_;
        phase_ = Phase::opening;
    }

private:
    enum class Phase : std::uint8_t { opening, catching_up, caught_up };

    std::chrono::milliseconds lengthened(std::size_t timeouts,
                                         std::chrono::milliseconds longest) const {
        auto limit = shortest;
        for (std::size_t rounds = timeouts / endpoints_; rounds > 0 && limit < longest; --rounds)
            limit *= 2;
        return std::min(limit, longest);
    }

    std::size_t endpoints_;
    Phase phase_ = Phase::opening;
    std::size_t opening_timeouts_ = 0;
    std::size_t catch_up_timeouts_ = 0;
};

}  // namespace gavel::cli
