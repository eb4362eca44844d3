#pragma once

#include <chrono>
#include <cstdint>
#include <functional>

#include <optional>
#include <utility>
#include <vector>

#include "core/gateway.h"
#include "daemon/logging/log.h"

namespace gavel::daemon {

// Logs what an operator would otherwise have to notice by asking again and again: the loss of the
// majority, changes of members, alarms and lapsed locks. Of the core thread.
class Diary {
public:
    using Time = std::chrono::steady_clock::time_point;
    using Write = std::function<void(const log::Event&, log::Fields)>;

    explicit Diary(Write write = log::write) : write_(std::move(write)) {}

    // The first two log what differs from their last call.
    void note(const core::Status& status, Time now);
    void note_members(const statemachine::Epoch& newest);
    void note_lapse(const statemachine::LockEvent& lock, Time now);

private:
    void note_majority(const core::Status& status, Time now);
    void note_alarms(const core::Status& status, Time now);
    void close_second_of_lapses(Time now);

    Write write_;
    bool lacked_majority_ = false;
    std::optional<Time> majority_lost_at_{};
    std::optional<statemachine::Epoch> members_{};
    struct SeenAlarm {
        Alarm alarm{};
        Time last_seen{};
    };
    std::vector<SeenAlarm> alarms_{};
    Time lapses_since_{};
    std::uint64_t lapses_ = 0;
};

}  // namespace gavel::daemon
