#include "persistence/room_wait.h"

#include <chrono>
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
    using Clock = std::chrono::steady_clock;
    constexpr std::chrono::milliseconds pause{100};
    for (bool has_waited = false;; has_waited = true) {
        const auto began = Clock::now();
        if (found_room(write)) {
            if (has_waited) --waiting_;
            return;
        }
        if (!has_waited) ++waiting_;
        // A large transaction that is tried in vain takes a fifth of a processor at most.
        const auto again_at = Clock::now() + pause + 4 * (Clock::now() - began);
        while (allowed_ && Clock::now() < again_at) std::this_thread::sleep_for(pause);
    }
}

}  // namespace gavel::persistence
