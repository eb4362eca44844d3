#include "tests/simulation/network.h"

#include <algorithm>

namespace gavel::simulation {

Time Network::delay() { return settings_.delay + prng_.below(settings_.jitter + 1); }

void Network::send(paxos::MemberId from, paxos::MemberId to, std::string bytes, Stamp stamp) {
    const bool lost = !healed_ && prng_.chance(settings_.lost_percent);
    if (lost || is_cut(from, to)) {
        reached_.count(lost ? "message lost" : "message cut off");
        return;
    }
    Traffic& traffic = traffic_[{from, to}];
    const std::uint64_t number = ++traffic.sent;
    Time delay = this->delay() + time_on_the_way(traffic, bytes.size());
    if (!healed_ && prng_.chance(settings_.late_percent)) {
        reached_.count("message late");
        delay += prng_.below(settings_.late);
    }
    if (!healed_ && prng_.chance(settings_.repeated_percent)) {
        reached_.count("message repeated");
        const Time again = delay + prng_.below(10 * delay);
        arrive_after(again, [this, from, to, bytes, stamp]() mutable {
            if (!is_cut(from, to)) deliver_(from, to, std::move(bytes), stamp);
        });
    }
    arrive_after(delay,
                 [=, this, &newest = traffic.newest_arrived, bytes = std::move(bytes)]() mutable {
                     // A cut also loses what is on its way.
                     if (is_cut(from, to)) return reached_.count("message cut off on its way");
                     if (number < newest) reached_.count("message overtaken");
                     newest = std::max(newest, number);
                     deliver_(from, to, std::move(bytes), stamp);
                 });
}

// Behind all that was sent that way before.
Time Network::time_on_the_way(Traffic& traffic, std::size_t bytes) {
    if (healed_ || settings_.send_mib == 0) return 0;
    Time& free_at = traffic.free_at;
    free_at = std::max(free_at, schedule_.now()) + cost_of(bytes, settings_.send_mib);
    return free_at - schedule_.now();
}

void Network::arrive_after(Time delay, std::function<void()> arrive) {
    if (!healed_) troubled_until_ = std::max(troubled_until_, schedule_.now() + delay);
    schedule_.after(delay, std::move(arrive));
}

void Network::heal() {
    healed_ = true;
    cuts_.clear();
}

}  // namespace gavel::simulation
