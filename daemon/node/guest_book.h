#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace gavel::daemon {

// A member is let in only once the note of its start is durable. This keeps track of those notes,
// and of the handshakes that wait for them, so that the core thread need not. Pure.
class GuestBook {
public:
    using Time = std::chrono::steady_clock::time_point;
    enum class Note : std::uint8_t { durable, without_room, late };
    // Less than a handshake may take, so that the other side hears the reason.
    static constexpr std::chrono::seconds patience{1};

    // `write` begins to make all notes so far durable. on_written() follows later.
    explicit GuestBook(std::function<void()> write) : write_(std::move(write)) {}

    void on_noted(std::uint16_t member);
    void on_written(bool found_room);
    void tick(Time now);

    bool is_durable(std::uint16_t member) const { return !unwritten_.contains(member); }
    // For a note that is not durable. `then` is called once, and not within this call.
    void await(std::uint16_t member, Time now, std::function<void(Note)> then);

private:
    struct Guest {
        std::uint16_t member{};
        Time since{};
        std::function<void(Note)> then{};
    };

    void write();
    void tell(Note note, const std::function<bool(const Guest&)>& is_meant);

    std::function<void()> write_;
    std::uint64_t notes_ = 0;
    std::optional<std::uint64_t> writes_through_;       // None: no write is under way.
    std::map<std::uint16_t, std::uint64_t> unwritten_;  // The number of each one's latest note.
    std::vector<Guest> guests_;
};

}  // namespace gavel::daemon
