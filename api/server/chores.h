#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstddef>
#include <functional>

#include "base/fair_queue.h"

namespace gavel::api {

// The long work of one HTTP thread, done in slices. Between them the thread serves whoever asks for
// little. A connection has few chores at a time, which bounds them.
class Chores {
public:
    // The chore that is under way at its end is finished.
    static constexpr std::chrono::milliseconds slice{2};

    explicit Chores(boost::asio::io_context& context) : timer_(context) {}

    // Never runs `chore` at once. `weight`: about how many bytes it works through.
    void add(std::size_t weight, std::function<void()> chore);

private:
    void work();

    FairQueue<std::function<void()>> waiting_;
    boost::asio::steady_timer timer_;
    bool is_planned_ = false;
};

}  // namespace gavel::api
