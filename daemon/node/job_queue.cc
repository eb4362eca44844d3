#include "daemon/node/job_queue.h"

#include <unistd.h>

#include <boost/asio/post.hpp>
#include <tuple>

#include "base/thread_name.h"

namespace gavel::daemon {

Writer::Writer(const char* name, Priority priority) {
    start([name, priority] {
        set_thread_name(name);
        // On Linux, the value applies only to this thread. It gives half of a normal share, because
        // backups and removals wait for this work on a busy machine, too.
        constexpr int nicer_by = 3;
        if (priority == Priority::low) std::ignore = ::nice(nicer_by);
    });
}

void Writer::start(std::function<void()> job) { boost::asio::post(pool_, std::move(job)); }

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
