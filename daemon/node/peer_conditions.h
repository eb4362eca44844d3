#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <tuple>
#include <vector>

#include "core/status.h"
#include "proto/peer_message.h"

namespace gavel::daemon {

// Builds this member's message. Alarms and values that exceed its limits are omitted or shortened.
proto::Condition condition_of(const core::Status& own, const std::vector<Alarm>& other_alarms);

// Keeps what the other members report about their health, and decides when this member sends its
// own report. Owned by PeerNetwork and used only on the core thread.
class PeerConditions {
public:
    using Time = std::chrono::steady_clock::time_point;

    void record(std::uint16_t member, proto::Condition condition, Time now);
    // A disconnected member may return as another run, with other connections.
    void forget(std::uint16_t member) { received_.erase(member); }
    void add_to(core::Status& status, Time now) const;
    // Records which members miss the leader. `own` must have passed through add_to().
    void observe(const core::Status& own, Time now);
    // Returns true once a second, and once after each change of leader, readiness or connections.
    bool is_due(const core::Status& own, Time now);
    void send_soon() { sent_at_ = {}; }

private:
    struct Received {
        proto::Condition condition{};
        Time at{};
    };
    std::map<std::uint16_t, Received> received_;
    std::map<std::uint16_t, Time> leaderless_since_;
    Time sent_at_{};
    std::tuple<bool, std::uint16_t, std::vector<std::uint16_t>> sent_{};
};

}  // namespace gavel::daemon
