#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <optional>

namespace gavel::daemon {

// Lets the core have the processors while it executes a long command, and as long again for what
// has queued up meanwhile. Every client waits for the core. The writer of the state still works at
// least half of the time, because backups and removals wait for it.
class RightOfWay {
public:
    using Clock = std::chrono::steady_clock;

    explicit RightOfWay(Clock::duration longest_pause = std::chrono::milliseconds{250})
        : longest_pause_(longest_pause) {}

    // For the core's thread, at the end of each turn.
    void claim(bool long_command_follows);
    // For one other thread, between small steps of its work. It costs nothing without a claim.
    void give_way() {
        if (is_claimed_.load(std::memory_order_relaxed)) pause();
    }
    // For that thread: it has paused, and not yet worked for as long.
    bool has_to_make_up() const { return Clock::now() < works_until_; }

private:
    void pause();

    Clock::duration longest_pause_;
    std::atomic<bool> is_claimed_ = false;
    std::mutex mutex_;
    std::condition_variable freed_;
    std::optional<Clock::time_point> command_began_;  // The core's.
    Clock::time_point claimed_until_;                 // The core's.
    Clock::time_point works_until_;                   // The writer's.
};

}  // namespace gavel::daemon
