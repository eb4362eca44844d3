#include "cli/client/watch_limits.h"

#include <algorithm>

namespace gavel::cli {

std::chrono::milliseconds WatchLimits::opening() const {
    return lengthened(opening_timeouts_, longest_opening);
}

std::chrono::milliseconds WatchLimits::silence() const {
    return lengthened(catch_up_timeouts_, silence_without_heartbeat);
}

void WatchLimits::on_open() { phase_ = Phase::catching_up; }

void WatchLimits::on_caught_up() {
    phase_ = Phase::caught_up;
    opening_timeouts_ = 0;
    catch_up_timeouts_ = 0;
}

void WatchLimits::on_end(std::chrono::nanoseconds duration, bool timed_out) {
    // A connection or a handshake that takes too long is not reported as a timeout.
    if (phase_ == Phase::opening && duration >= opening()) ++opening_timeouts_;
    // Silence after the stream has caught up suggests a frozen member rather than a slow link.
    if (phase_ == Phase::catching_up && timed_out) ++catch_up_timeouts_;
    phase_ = Phase::opening;
}

std::chrono::milliseconds WatchLimits::lengthened(std::size_t timeouts,
                                                  std::chrono::milliseconds longest) const {
    auto limit = shortest;
    for (std::size_t rounds = timeouts / endpoints_; rounds > 0 && limit < longest; --rounds)
        limit *= 2;
    return std::min(limit, longest);
}

}  // namespace gavel::cli
