#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <utility>

#include "daemon/node/writer.h"

namespace gavel::daemon {

// Runs jobs in order on one thread of its own. Owned by Disk and used only on the core thread.
class JobQueue {
public:
    using Post = std::function<void(std::function<void()>)>;  // Posts to the core thread.

    JobQueue(const char* thread_name, Post post) : post_(std::move(post)), thread_(thread_name) {}

    // `done` is called on the core thread. The queue has no limit, so a caller waits for that
    // before it adds its next job.
    void run(std::function<void()> job, std::function<void()> done);

    bool is_idle() const { return !is_busy_ && waiting_.empty(); }
    bool is_busy_since(std::chrono::steady_clock::time_point time) const {
        return is_busy_ && began_at_ <= time;
    }

private:
    struct Waiting {
        std::function<void()> job{};
        std::function<void()> done{};
    };

    void start_next();

    Post post_;
    std::deque<Waiting> waiting_;
    bool is_busy_ = false;
    std::chrono::steady_clock::time_point began_at_{};
    Writer thread_;  // It is last, so that it ends before anything that its job uses.
};

}  // namespace gavel::daemon
