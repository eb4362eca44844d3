#pragma once

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <thread>

#include "daemon/process/notify.h"

namespace gavel::daemon {

// While it lives the service manager is asked to wait: recovery takes as long as there is state to
// read, and a stop as long as there is state to write. Not for ever, or one that hangs would never
// be noticed.
class ManagerPatience {
    static void run(const std::stop_token& stop) {
        constexpr std::chrono::seconds interval{10};
        constexpr int extensions_max = 180;  // Half an hour.
        std::mutex mutex;
        std::unique_lock lock(mutex);
        std::condition_variable_any pause;
        for (int i = 0; i < extensions_max && !stop.stop_requested(); ++i) {
            notify::extend_timeout(3 * interval);
            pause.wait_for(lock, stop, interval, [] { return false; });
        }
    }

    std::jthread thread_{run};
};

}  // namespace gavel::daemon
