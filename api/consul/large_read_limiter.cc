#include "api/consul/large_read_limiter.h"

#include <utility>

namespace gavel::api::consul {

void LargeReadLimiter::acquire(Mailbox& mailbox, Lane lane, std::function<void(Permit)> start) {
    const auto& queue = lane == Lane::deferred ? deferred_ : normal_;
    queue->waiting.push_back(std::move(start));
    start_next(mailbox, queue);
}

void LargeReadLimiter::start_next(Mailbox& mailbox, const std::shared_ptr<Queue>& queue) {
    if (queue->waiting.empty() || queue->running == concurrency) return;
    const auto start = std::move(queue->waiting.front());
    queue->waiting.pop_front();
    ++queue->running;
    start({queue.get(), [&mailbox, weak = std::weak_ptr(queue)](void*) {
               const auto alive = weak.lock();
               if (!alive) return;
               // The task is posted, because a queue of disconnected clients would otherwise cause
               // a deep recursion.
               mailbox.post([&mailbox, alive] {
                   --alive->running;
                   start_next(mailbox, alive);
               });
           }});
}

}  // namespace gavel::api::consul
