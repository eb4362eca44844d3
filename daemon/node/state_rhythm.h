#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace gavel::daemon {

// When the state is written, if nobody waits for it. Random keys touch a page each, so a commit of
// many commands costs little more than one of few. A start executes again what came after it.
class StateRhythm {
public:
    using Time = std::chrono::steady_clock::time_point;
    static constexpr std::uint64_t commands_max = 50'000;
    // With more, a stop leaves them to the next start: it then takes no longer than a crash.
    static constexpr std::uint64_t commands_at_a_stop_max = 5'000;
    static constexpr std::size_t rows_max = 256U << 10U;      // LMDB holds their pages in memory.
    static constexpr std::uint64_t weight_max = 128U << 20U;  // core/weight.h
    // Commands with many rows or large values share few pages, so to gather more saves little. And
    // the syncs of the log wait behind all that a commit gives the disk.
    static constexpr std::size_t rows_in_bulk = 64U << 10U;
    static constexpr std::size_t rows_per_command = 8;
    static constexpr std::uint64_t weight_in_bulk = 6U << 20U;
    static constexpr std::uint64_t weight_per_command = 4U << 10U;
    static constexpr std::chrono::seconds quiet{1};
    static constexpr std::chrono::seconds brisk{2};
    static constexpr std::chrono::seconds longest{60};

    struct Unwritten {
        std::uint64_t from{};  // The slot of the state on the disk.
        std::uint64_t to{};
        std::size_t rows{};
        std::uint64_t weight{};
        // Only a commit tells how large the state is, and lets the log be cut.
        bool room_is_tight{};
    };

    // Members take turns, so that a majority has its disks free for the log.
    StateRhythm(std::uint16_t member, Time now)
        : shift_(member * (commands_max * 38 / 100)),
          thirds_(2 + member % 3U),
          written_at_(now),
          moved_at_(now) {}

    bool is_due(const Unwritten& state, Time now) {
        if (seen_ != state.to) moved_at_ = now;
        seen_ = state.to;
        const auto round_of = [this](std::uint64_t slot) { return (slot + shift_) / commands_max; };
        if (round_of(state.to) != round_of(state.from)) return true;
        if (state.rows >= rows_max || state.weight >= weight_max) return true;
        const std::uint64_t commands = state.to - state.from;
        if (state.rows >= rows_in_bulk * thirds_ / 3 + rows_per_command * commands) return true;
        if (state.weight >= weight_in_bulk * thirds_ / 3 + weight_per_command * commands)
            return true;
        const bool may_be_soon = state.room_is_tight || now - moved_at_ >= quiet;
        return now - written_at_ >= (may_be_soon ? brisk : longest);
    }
    void on_written(Time now) { written_at_ = now; }

private:
    std::uint64_t shift_;
    std::uint64_t thirds_;  // Of what is gathered in bulk.
    std::uint64_t seen_ = 0;
    Time written_at_;
    Time moved_at_;
};

}  // namespace gavel::daemon
