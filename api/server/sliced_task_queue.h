#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstddef>
#include <functional>

#include "base/fair_queue.h"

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

}  // namespace gavel::api
