#include "daemon/node/writer.h"

#include <unistd.h>

#include <tuple>
#include <utility>

#include "base/invariant.h"
#include "base/thread_name.h"

namespace gavel::daemon {

Writer::Writer(const char* name, Priority priority)
    : thread_([this, name, priority] {
          set_thread_name(name);
          // On Linux it is the thread's own. A refusal costs only latency.
          // Half of a normal share: backups and removals wait for this work on a busy machine, too.
          constexpr int nicer_by = 3;
          if (priority == Priority::low) std::ignore = ::nice(nicer_by);
          run();
      }) {}

Writer::~Writer() {
    {
        const std::lock_guard lock(mutex_);
        stopping_ = true;
    }
    wake_.notify_one();
    thread_.join();
}

void Writer::start(Job job) {
    {
        const std::lock_guard lock(mutex_);
        invariant(!job_, "a writer is given one job at a time");
        job_ = std::move(job);
    }
    wake_.notify_one();
}

void Writer::run() {
    for (;;) {
        Job job;
        {
            std::unique_lock lock(mutex_);
            wake_.wait(lock, [this] { return stopping_ || job_; });
            if (!job_) return;
            job = std::exchange(job_, {});
        }
        job();
    }
}

}  // namespace gavel::daemon
