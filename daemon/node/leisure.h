#pragma once

#include <chrono>
#include <condition_variable>
#include <mutex>

namespace gavel::daemon {

// Spreads the work of the state's writer over time. At full speed it takes a core and all of the
// disk, and the syncs of the log queue behind it. StateRhythm says when there is time for that.
class Leisure {
public:
    using Clock = std::chrono::steady_clock;
    static constexpr std::chrono::microseconds stint{500};
    static constexpr int rest_per_work = 3;

    // A long stint was mostly a wait for a slow disk, which a rest would only make longer.
    explicit Leisure(Clock::duration longest_rest = std::chrono::milliseconds{20})
        : longest_rest_(longest_rest) {}

    // For the core's thread. A rest ends as soon as it is no longer granted.
    void grant(bool is_granted);
    // For the writer: when a job begins, and between small steps of it.
    void begin() { works_since_ = Clock::now(); }
    void rest_if_due();

private:
    Clock::duration longest_rest_;
    std::mutex mutex_;
    std::condition_variable ended_;
    bool is_granted_ = false;
    Clock::time_point works_since_;  // The writer's.
};

}  // namespace gavel::daemon
