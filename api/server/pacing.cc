#include "api/server/pacing.h"

#include <boost/asio/post.hpp>
#include <utility>

namespace gavel::api {

void SlicedTaskQueue::add(std::size_t cost, std::function<void()> task) {
    // Without a minimum cost, a stream of tiny tasks would starve all others.
    constexpr std::size_t base_cost = 4'096;
    waiting_.push(base_cost + cost, std::move(task));
    if (!std::exchange(is_scheduled_, true))
        boost::asio::post(timer_.get_executor(), [this] { run_slice(); });
}

void SlicedTaskQueue::run_slice() {
    using Clock = std::chrono::steady_clock;
    const auto started = Clock::now();
    constexpr std::chrono::nanoseconds time_per_byte{2};
    Clock::duration elapsed{};
    while (!waiting_.empty()) {
        const auto [cost, task] = waiting_.take_first();
        task();
        const auto before = std::exchange(elapsed, Clock::now() - started);
        // A task of few bytes can be expensive, so it is charged for the time that it took.
        waiting_.charge(cost, static_cast<std::uint64_t>((elapsed - before) / time_per_byte));
        if (elapsed < slice) continue;
        // A request takes several rounds of the event loop. The pause keeps it from waiting for a
        // slice in each.
        timer_.expires_after(elapsed / 4);
        timer_.async_wait([this](const boost::system::error_code&) { run_slice(); });
        return;
    }
    is_scheduled_ = false;
}

void PermitQueue::grant_permits(const std::shared_ptr<State>& state) {
    // A callback whose client has disconnected returns its permit from within this loop.
    if (std::exchange(state->is_granting, true)) return;
    while (state->free > 0 && !state->waiting.empty()) {
        --state->free;
        const auto start = std::move(state->waiting.front());
        state->waiting.pop_front();
        start({state.get(), [weak = std::weak_ptr(state)](void*) {
                   const auto alive = weak.lock();
                   if (!alive) return;
                   ++alive->free;
                   grant_permits(alive);
               }});
    }
    state->is_granting = false;
}

}  // namespace gavel::api
