#include "persistence/disk_full_retry.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <thread>

#include "persistence/failure.h"

namespace gavel::persistence {
namespace {

constexpr std::chrono::milliseconds shortest_room_pause{100};
constexpr std::chrono::nanoseconds longest_room_pause = std::chrono::seconds(5);

}  // namespace

std::chrono::nanoseconds RoomWait::pause_after(std::chrono::nanoseconds try_in_vain) {
    return std::min(shortest_room_pause + 4 * try_in_vain, longest_room_pause);
}

bool RoomWait::found_room(const std::function<void()>& write) const {
    try {
        write();
        return true;
    } catch (const DiskError& error) {
        if (!allowed_ || !error.is_for_want_of_room()) throw;
        return false;
    }
}

bool RoomWait::try_once(const std::function<void()>& write) {
    RoomWait patient;
    patient.allow(true);
    return patient.found_room(write);
}

void RoomWait::run(const std::function<void()>& write) {
    run_within(std::chrono::steady_clock::duration::max(), write);
}

bool RoomWait::run_within(std::chrono::steady_clock::duration patience,
                          const std::function<void()>& write) {
    using Clock = std::chrono::steady_clock;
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
        const auto again_at = Clock::now() + pause_after(Clock::now() - began);
        while (allowed_ && Clock::now() < again_at)
            std::this_thread::sleep_for(shortest_room_pause);
    }
}

}  // namespace gavel::persistence
