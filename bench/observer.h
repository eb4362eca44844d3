#pragma once

#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <functional>
#include <memory>

#include "bench/client.h"

namespace gavel::bench {

// Watches all keys during a load, so that the service pays for events as it does in real use.
class Observer {
public:
    // Runs `io` until the watch has begun. Throws if it does not begin.
    Observer(boost::asio::io_context& io, std::unique_ptr<Client> client);
    Observer(const Observer&) = delete;
    Observer& operator=(const Observer&) = delete;

    // Runs `io` until `count` events have arrived in all, or the watch has ended, or ten seconds
    // have passed. Returns how many have arrived.
    std::uint64_t await_events(std::uint64_t count);

private:
    void run_until(const std::function<bool()>& condition);

    boost::asio::io_context& io_;
    std::unique_ptr<Client> client_;
    enum class State : std::uint8_t { opening, watching, ended } state_ = State::opening;
    std::uint64_t events_{};
};

}  // namespace gavel::bench
