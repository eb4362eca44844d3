#include "bench/observer.h"

#include <chrono>
#include <stdexcept>

namespace gavel::bench {

Observer::Observer(boost::asio::io_context& io, std::unique_ptr<Client> client)
    : io_(io), client_(std::move(client)) {
    const auto set_state = [this](Answer answer) {
        state_ = answer.ok ? State::watching : State::ended;
    };
    client_->open([this, set_state](Answer opened) {
        if (!opened.ok) return set_state(opened);
        client_->watch([this](std::uint64_t) { ++events_; }, set_state);
    });
    run_until([this] { return state_ != State::opening; });
    if (state_ != State::watching) throw std::runtime_error("the watcher could not be set up");
}

std::uint64_t Observer::await_events(std::uint64_t count) {
    run_until([&] { return events_ >= count || state_ == State::ended; });
    return events_;
}

void Observer::run_until(const std::function<bool()>& condition) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(10);
    io_.restart();
    while (!condition() && io_.run_one_until(deadline) != 0) {
    }
    io_.restart();
}

}  // namespace gavel::bench
