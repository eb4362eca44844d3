#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <utility>

#include "daemon/node/writer.h"

namespace gavel::daemon {

// Jobs that wait for one thread, in order. Owned by the core thread.
class JobLine {
public:
    using Post = std::function<void(std::function<void()>)>;  // To the core thread.

    JobLine(const char* thread_name, Post post) : post_(std::move(post)), thread_(thread_name) {}

    // `done` follows on the core thread. Whoever waits for it before the next job keeps the line
    // short.
    void run(std::function<void()> job, std::function<void()> done);

    bool is_idle() const { return !is_busy_ && waiting_.empty(); }
    bool is_at_a_job_since(std::chrono::steady_clock::time_point time) const {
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
    Writer thread_;  // Last, so that it ends before what its job touches.
};

}  // namespace gavel::daemon
