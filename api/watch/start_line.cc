#include "api/watch/start_line.h"

#include <chrono>
#include <utility>

#include "api/call.h"

namespace gavel::api {

void StartLine::enter(std::shared_ptr<Call> call, std::function<void()> start) {
    waiting_.push_back({std::move(call), std::move(start)});
    ++entered_;
    if (!awaits_core_) let_go();
}

// While they still pour in, the thread does little but read: a write may be among the sockets that
// wait to be read.
void StartLine::next_batch() {
    const bool pour_in = std::exchange(entered_, 0) >= batch / 4;
    started_ = pour_in ? batch - batch / 32 : 0;
    let_go();
}

void StartLine::let_go() {
    for (; !waiting_.empty() && started_ < batch; waiting_.pop_front()) {
        if (waiting_.front().call->is_gone()) continue;
        ++started_;
        waiting_.front().start();
    }
    awaits_core_ = !waiting_.empty();
    if (!awaits_core_) return;
    // The call keeps its thread's hub alive, and this line with it.
    const auto call = waiting_.front().call;
    call->services.gateway.read({.stale = true, .timeout = std::chrono::milliseconds(100)},
                                [this, call](const auto*, const auto&) {
                                    call->services.mailbox.post([this, call] { next_batch(); });
                                });
}

}  // namespace gavel::api
