#include "daemon/node/job_queue.h"

namespace gavel::daemon {

void JobQueue::run(std::function<void()> job, std::function<void()> done) {
    waiting_.push_back({std::move(job), std::move(done)});
    start_next();
}

void JobQueue::start_next() {
    if (is_busy_ || waiting_.empty()) return;
    is_busy_ = true;
    began_at_ = std::chrono::steady_clock::now();
    thread_.start([this, next = std::move(waiting_.front())]() mutable {
        next.job();
        post_([this, done = std::move(next.done)] {
            is_busy_ = false;
            done();
            start_next();
        });
    });
    waiting_.pop_front();
}

}  // namespace gavel::daemon
