#include "api/watch/start_limiter.h"

#include <chrono>
#include <utility>

#include "api/call.h"

namespace gavel::api {

void WatchStartLimiter::schedule(std::shared_ptr<Call> call, std::function<void()> start) {
    waiting_.push_back({std::move(call), std::move(start)});
    ++arrivals_;
    if (!awaits_core_) start_waiting();
}

// While watches still arrive quickly, batches are small and the thread mostly reads, because one of
// the unread sockets may carry a write.
void WatchStartLimiter::next_batch() {
    const bool is_burst = std::exchange(arrivals_, 0) >= batch / 4;
    started_ = is_burst ? batch - batch / 32 : 0;
    start_waiting();
}

void WatchStartLimiter::start_waiting() {
    for (; !waiting_.empty() && started_ < batch; waiting_.pop_front()) {
        if (waiting_.front().call->is_gone()) continue;
        ++started_;
        waiting_.front().start();
    }
    awaits_core_ = !waiting_.empty();
    if (!awaits_core_) return;
    // The call keeps its thread's hub alive, and the hub owns this limiter.
    const auto call = waiting_.front().call;
    call->services.gateway.read({.stale = true, .timeout = std::chrono::milliseconds(100)},
                                [this, call](const auto*, const auto&) {
                                    call->services.mailbox.post([this, call] { next_batch(); });
                                });
}

}  // namespace gavel::api
