#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <utility>

#include "base/fair_queue.h"

// These classes keep expensive work from overwhelming an HTTP thread.
namespace gavel::api {

// Runs the expensive tasks of one HTTP thread in short slices, so that the thread can serve small
// requests in between. The queue is bounded because each connection has only a few tasks at a time.
// The Worker owns it and uses it only on its thread.
class SlicedTaskQueue {
public:
    // A task that is running at the end of a slice is not interrupted.
    static constexpr std::chrono::milliseconds slice{2};

    explicit SlicedTaskQueue(boost::asio::io_context& context) : timer_(context) {}

    // Queues the task and never runs it inline. `cost` is roughly the number of bytes that it
    // processes.
    void add(std::size_t cost, std::function<void()> task);

private:
    void run_slice();

    FairQueue<std::function<void()>> waiting_;
    boost::asio::steady_timer timer_;
    bool is_scheduled_ = false;
};

// Limits how many expensive operations one HTTP thread has in progress. The others wait in order.
// A permit may outlive the queue.
class PermitQueue {
public:
    using Permit = std::shared_ptr<void>;  // Destroying a permit starts the next operation.

    explicit PermitQueue(std::size_t permits) { state_->free = permits; }

    // Calls `start` now or later. The callback holds the permit until its operation ends.
    void acquire(std::function<void(Permit)> start) {
        state_->waiting.push_back(std::move(start));
        grant_permits(state_);
    }
    bool has_waiters() const { return !state_->waiting.empty(); }

private:
    struct State {
        std::size_t free{};
        std::deque<std::function<void(Permit)>> waiting{};
        bool is_granting{};
    };

    static void grant_permits(const std::shared_ptr<State>& state);

    std::shared_ptr<State> state_ = std::make_shared<State>();
};

}  // namespace gavel::api
