#pragma once

#include <boost/asio/steady_timer.hpp>

#include "bench/fleet.h"
#include "bench/gavel_lock.h"

namespace gavel::bench {

// A FleetLocker is one client of the fleet. It takes its lock once per interval, holds it and
// releases it. It keeps its session alive and detects a loss as the client libraries do.
class FleetLocker {
public:
    struct Plan {
        std::uint64_t lock{};
        Clock::time_point first_due{};
        Clock::duration hold{};
        Clock::duration interval{};  // This is the time from one round's start to the next.
    };

    FleetLocker(Fleet& fleet, std::size_t index, Plan plan);

    void start() { await_next_round(); }
    bool is_finished() const { return phase_ == Phase::finished; }

private:
    enum class Phase : std::uint8_t {
        idle,
        acquiring,
        confirming,  // The lock is granted, but the lease is too old to use before a keep-alive.
        holding,
        releasing,
        finished,
    };

    void await_next_round();
    void acquire();
    void on_acquired(const Reply& reply);
    void hold_if_lease_is_fresh();
    void end_hold();
    void release();
    void on_released(const Reply& reply, Clock::time_point sent, bool was_held);

    void renew_lease(Clock::time_point sent);
    void schedule_keep_alive(Clock::time_point due);
    void on_keep_alive(const Reply& reply, Clock::time_point sent);
    void check_lease();
    void lose_lock();

    Fleet& fleet_;
    Plan plan_;
    GavelConnection connection_;
    GavelConnection keep_alive_connection_;  // The other one may be waiting in the queue.
    GavelLock lock_;
    boost::asio::steady_timer round_timer_;
    boost::asio::steady_timer keep_alive_timer_;
    Phase phase_{Phase::idle};
    Clock::time_point due_;
    Clock::time_point lease_start_{};
    std::uint64_t token_{};
    bool is_lost_{};
};

}  // namespace gavel::bench
