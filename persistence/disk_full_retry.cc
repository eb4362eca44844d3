#include "persistence/disk_full_retry.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <thread>

#include "persistence/failure.h"

namespace gavel::persistence {
namespace {

constexpr std::chrono::milliseconds retry_pause_min{100};
constexpr std::chrono::nanoseconds retry_pause_max = std::chrono::seconds(5);

}  // namespace

std::chrono::nanoseconds DiskFullRetry::pause_after(std::chrono::nanoseconds failed_attempt) {
    return std::min(retry_pause_min + 4 * failed_attempt, retry_pause_max);
}

bool DiskFullRetry::try_write(const std::function<void()>& write) const {
    try {
        write();
        return true;
    } catch (const DiskError& error) {
        if (!allowed_ || !error.is_for_want_of_room()) throw;
        return false;
    }
}

bool DiskFullRetry::try_once(const std::function<void()>& write) {
    DiskFullRetry retry;
    retry.allow(true);
    return retry.try_write(write);
}

void DiskFullRetry::run(const std::function<void()>& write) {
    run_within(std::chrono::steady_clock::duration::max(), write);
}

bool DiskFullRetry::run_within(std::chrono::steady_clock::duration timeout,
                               const std::function<void()>& write) {
    using Clock = std::chrono::steady_clock;
    for (std::optional<Clock::time_point> waits_since;;) {
        const auto began = Clock::now();
        const bool is_written = try_write(write);
        if (is_written || (waits_since && began - *waits_since >= timeout)) {
            if (waits_since) --waiting_;
            return is_written;
        }
        if (!waits_since) {
            waits_since = Clock::now();
            ++waiting_;
        }
        const auto again_at = Clock::now() + pause_after(Clock::now() - began);
        while (allowed_ && Clock::now() < again_at) std::this_thread::sleep_for(retry_pause_min);
    }
}

}  // namespace gavel::persistence
