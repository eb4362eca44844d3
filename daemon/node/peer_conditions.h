#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "core/gateway.h"
#include "proto/peer_message.h"

namespace gavel::daemon {

// Within the limits of the message: further alarms are left out, and long values cut.
proto::Condition condition_of(const core::Status& own, const std::vector<Alarm>& other_alarms);

// What the other members tell of themselves, and when this one is to tell them. Of the core thread.
class Conditions {
public:
    using Time = std::chrono::steady_clock::time_point;

    void hear(std::uint16_t member, proto::Condition condition, Time now);
    // It may come back as another run, with other links.
    void forget(std::uint16_t member) { heard_.erase(member); }
    void add_to(core::Status& status, Time now) const;
    // Notes who misses the leader. `own` has been through add_to().
    void observe(const core::Status& own, Time now);
    // Each second, and at once when leader, readiness or links have changed. Says so once.
    bool is_due(const core::Status& own, Time now);
    void tell_soon() { told_at_ = {}; }

private:
    struct Heard {
        proto::Condition condition{};
        Time at{};
    };
    std::map<std::uint16_t, Heard> heard_;
    std::map<std::uint16_t, Time> leaderless_since_;
    Time told_at_{};
    std::tuple<bool, std::uint16_t, std::vector<std::uint16_t>> told_{};
};

}  // namespace gavel::daemon
