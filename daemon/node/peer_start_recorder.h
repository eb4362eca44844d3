#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "proto/acquaintance.h"

namespace gavel::daemon {

// A peer's start is written to the disk before the peer is admitted. This class tracks those writes
// and the handshakes that wait for them, so that the core thread does not block. Owned by
// PeerAdmission and used only on the core thread.
class PeerStartRecorder {
public:
    using Time = std::chrono::steady_clock::time_point;
    // Begins a write, whose end the owner reports with on_written().
    using Write = std::function<void(std::uint16_t member, const proto::Acquaintance&)>;
    enum class Outcome : std::uint8_t { written, no_space, timed_out };
    // This is shorter than a handshake's timeout, so that the peer receives the reason.
    static constexpr std::chrono::seconds wait_max{1};

    explicit PeerStartRecorder(Write write) : write_(std::move(write)) {}

    bool is_recorded(std::uint16_t member, const proto::Acquaintance& start) const;
    // `then` is called once, and not within this call.
    void record(std::uint16_t member, const proto::Acquaintance& start, Time now,
                std::function<void(Outcome)> then);
    void on_written(bool found_space);
    // Another record of that member is being written, and may replace its start on the disk.
    void forget(std::uint16_t member) { starts_.erase(member); }
    void tick(Time now);

    const std::map<std::uint16_t, proto::Acquaintance>& starts() const { return starts_; }
    bool is_writing() const { return writing_.has_value(); }
    bool is_writing_since(Time time) const { return writing_ && writing_since_ <= time; }

private:
    struct Handshake {
        Time since{};
        std::function<void(Outcome)> then{};
    };

    Write write_;
    std::map<std::uint16_t, proto::Acquaintance> starts_;  // All but `writing_` are durable.
    std::optional<std::uint16_t> writing_;
    Time writing_since_{};
    std::vector<Handshake> waiting_;  // The earliest is first.
};

}  // namespace gavel::daemon
