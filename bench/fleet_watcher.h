#pragma once

#include <boost/asio/steady_timer.hpp>

#include "bench/fleet.h"

namespace gavel::bench {

// Follows the fleet's watched key as the client libraries do: a snapshot, then long polls.
// Checks that it receives each version once and in order.
class FleetWatcher {
public:
    FleetWatcher(Fleet& fleet, std::size_t index);

    void start_at(Clock::time_point time);
    std::uint64_t version() const { return version_; }

private:
    void read_snapshot();
    void follow();
    void on_events(std::string_view body);
    void recover(const Reply& reply);
    HttpRequest poll_request(const std::string& parameters) const;

    Fleet& fleet_;
    GavelConnection connection_;
    boost::asio::steady_timer timer_;
    std::string position_;  // This is empty until the snapshot has been read.
    std::uint64_t version_{};
};

}  // namespace gavel::bench
