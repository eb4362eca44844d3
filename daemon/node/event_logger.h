#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "core/status.h"
#include "core/turn.h"
#include "daemon/logging/log.h"

namespace gavel::daemon {

// Logs what an operator could otherwise notice only by polling: changes of role, quorum, members
// and alarms, and lost locks. Owned by the node and used only on the core thread.
class EventLogger {
public:
    using Time = std::chrono::steady_clock::time_point;
    using Write = std::function<void(const log::Event&, log::Fields)>;

    explicit EventLogger(Write write = log::write) : write_(std::move(write)) {}

    // The first two log what differs from their last call.
    void log_status(const core::Status& status, Time now);
    void log_members(const statemachine::Epoch& newest);
    // Logs changes of role, skipped slots and what operators did to locks.
    void log_turn(const core::Turn& turn);
    void log_expiry(const statemachine::LockEvent& lock, Time now);

private:
    void log_quorum(const core::Status& status, Time now);
    void log_alarms(const core::Status& status, Time now);
    void log_omitted_expiries(Time now);

    Write write_;
    bool lacked_quorum_ = false;
    std::optional<Time> quorum_lost_at_{};
    std::optional<statemachine::Epoch> members_{};
    struct SeenAlarm {
        Alarm alarm{};
        Time last_seen{};
    };
    std::vector<SeenAlarm> alarms_{};
    Time expiries_since_{};
    std::uint64_t expiries_ = 0;
};

}  // namespace gavel::daemon
