#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "api/gateway.h"
#include "proto/peer_message.h"

namespace gavel::daemon {

// Within the limits of the message: further alarms are left out, and long ones cut.
proto::Condition condition_of(const api::Status& own, const std::vector<std::string>& other_alarms);

// What the other members tell of themselves, and when this one is to tell them. Of the core thread.
class Conditions {
public:
    using Time = std::chrono::steady_clock::time_point;
    using Miss = std::pair<std::uint16_t, std::uint16_t>;  // Who misses whom; 0: any leader.

    void hear(std::uint16_t member, proto::Condition condition, Time now);
    void add_to(api::Status& status, Time now) const;
    // Notes who misses whom. `own` has been through add_to().
    void observe(const api::Status& own, Time now);
    // Each second, and at once when leader or readiness has changed. Says so once.
    bool is_due(const api::Status& own, Time now);
    void tell_soon() { told_at_ = {}; }

private:
    struct Heard {
        proto::Condition condition{};
        Time at{};
    };
    std::map<std::uint16_t, Heard> heard_;
    std::map<Miss, Time> missed_since_;
    Time told_at_{};
    std::pair<bool, std::uint16_t> told_{};
};

}  // namespace gavel::daemon
