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

// Another member's start is written to the disk before it is admitted. This keeps track of those
// writes, and of the handshakes that wait for them, so that the core thread need not. Pure.
class GuestBook {
public:
    using Time = std::chrono::steady_clock::time_point;
    // Begins a write. on_written() follows later.
    using Write = std::function<void(std::uint16_t member, const proto::Acquaintance&)>;
    enum class Word : std::uint8_t { look_again, no_room, too_late };
    // Less than a handshake may take, so that the other side hears the reason.
    static constexpr std::chrono::seconds patience{1};

    explicit GuestBook(Write write) : write_(std::move(write)) {}

    bool has(std::uint16_t member, const proto::Acquaintance& start) const;
    // `then` is called once, and not within this call.
    void await(std::uint16_t member, const proto::Acquaintance& start, Time now,
               std::function<void(Word)> then);
    void on_written(bool found_room);
    // Something else is noted of that member, and may take the place of its start on the disk.
    void forget(std::uint16_t member) { starts_.erase(member); }
    void tick(Time now);

    const std::map<std::uint16_t, proto::Acquaintance>& starts() const { return starts_; }
    bool is_writing() const { return writing_.has_value(); }
    bool is_writing_since(Time time) const { return writing_ && writing_since_ <= time; }

private:
    struct Guest {
        Time since{};
        std::function<void(Word)> then{};
    };

    Write write_;
    std::map<std::uint16_t, proto::Acquaintance> starts_;  // Durable, but for that of `writing_`.
    std::optional<std::uint16_t> writing_;
    Time writing_since_{};
    std::vector<Guest> guests_;  // The earliest first.
};

}  // namespace gavel::daemon
