#include "persistence/room_wait.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <thread>

#include "persistence/failure.h"

namespace gavel::persistence {

bool RoomWait::found_room(const std::function<void()>& write) const {
    try {
        write();
        return true;
    } catch (const DiskError& error) {
        if (!allowed_ || !error.is_for_want_of_room()) throw;
        return false;
    }
}

void RoomWait::run(const std::function<void()>& write) {
    run_within(std::chrono::steady_clock::duration::max(), write);
}

bool RoomWait::run_within(std::chrono::steady_clock::duration patience,
                          const std::function<void()>& write) {
    using Clock = std::chrono::steady_clock;
    constexpr std::chrono::milliseconds pause{100};
    constexpr Clock::duration longest_pause = std::chrono::seconds(5);
    for (std::optional<Clock::time_point> waits_since;;) {
        const auto began = Clock::now();
        const bool is_written = found_room(write);
        if (is_written || (waits_since && began - *waits_since >= patience)) {
            if (waits_since) --waiting_;
            return is_written;
        }
        if (!waits_since) {
            waits_since = Clock::now();
            ++waiting_;
        }
        // A large transaction that is tried in vain takes a fifth of a processor. But room that is
        // back must be found soon.
        const auto again_at =
            Clock::now() + std::min(pause + 4 * (Clock::now() - began), longest_pause);
        while (allowed_ && Clock::now() < again_at) std::this_thread::sleep_for(pause);
    }
}

}  // namespace gavel::persistence
