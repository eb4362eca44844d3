#pragma once

#include <algorithm>
#include <chrono>

namespace gavel::daemon {

// When a frame that nobody awaits may leave for one member. Each frame wakes that member, and most
// cost it a sync. So a busy connection carries one such frame in each interval, and a quiet one
// holds nothing back. Pure.
class Pace {
public:
    using Time = std::chrono::steady_clock::time_point;
    // A connection is busy once it is so many frames ahead of one in each interval.
    static constexpr int burst = 16;

    explicit Pace(Time::duration interval) : interval_(interval) {}

    // At most one interval behind the last frame.
    Time next_frame() const { return next_; }
    // Awaited or not.
    void on_frame(Time now) {
        next_ = std::clamp(next_, now - (burst - 1) * interval_, now) + interval_;
    }

private:
    Time::duration interval_;
    Time next_ = Time::min();
};

}  // namespace gavel::daemon
