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
public:
    ManagerPatience() : thread_([this] { run(); }) {}
    ~ManagerPatience() {
        {
            const std::lock_guard lock(mutex_);
            over_ = true;
        }
        wake_.notify_one();
        thread_.join();
    }
    ManagerPatience(const ManagerPatience&) = delete;
    ManagerPatience& operator=(const ManagerPatience&) = delete;

private:
    static constexpr std::chrono::seconds interval{10};
    static constexpr int extensions_max = 180;  // Half an hour.

    void run() {
        std::unique_lock lock(mutex_);
        for (int i = 0; i < extensions_max && !over_; ++i) {
            notify::extend_timeout(3 * interval);
            wake_.wait_for(lock, interval, [this] { return over_; });
        }
    }

    std::mutex mutex_{};
    std::condition_variable wake_{};
    bool over_ = false;
    std::thread thread_;
};

}  // namespace gavel::daemon
