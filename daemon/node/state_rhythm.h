#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>

namespace gavel::daemon {

// When the state is written, if nobody waits for it. Random keys touch a page each, so a commit of
// many commands costs little more than one of few. A start executes again what came after it.
class StateRhythm {
public:
    using Time = std::chrono::steady_clock::time_point;
    static constexpr std::uint64_t commands_max = 50'000;
    static constexpr std::uint64_t commands_at_a_stop_max = 5'000;
    static constexpr std::uint64_t weight_at_a_stop_max = 8U << 20U;
    static constexpr std::size_t rows_max = 256U << 10U;      // LMDB holds their pages in memory.
    static constexpr std::uint64_t weight_max = 128U << 20U;  // core/requests/cost.h
    // Commands with many rows or large values share few pages, so to gather more saves little. And
    // the syncs of the log wait behind all that a commit gives the disk.
    static constexpr std::size_t rows_in_bulk = 64U << 10U;
    static constexpr std::size_t rows_per_command = 8;
    static constexpr std::uint64_t weight_in_bulk = 6U << 20U;
    static constexpr std::uint64_t weight_per_command = 4U << 10U;
    static constexpr std::chrono::seconds quiet{1};
    static constexpr std::chrono::seconds brisk{2};
    static constexpr std::chrono::seconds longest{60};

    // The writer rests only while so little has gathered for the next commit. A start has to
    // execute again what comes during a commit, but nothing more for a slow merge.
    static constexpr std::uint64_t weight_beside_a_slow_commit = weight_max / 8;
    static constexpr std::uint64_t weight_beside_a_slow_merge = weight_max / 2;
    static constexpr std::chrono::milliseconds rests_after_a_command{100};
    static constexpr std::chrono::seconds rests_while_owed{2};

    struct Unwritten {
        std::uint64_t from{};  // The slot of the state on the disk.
        std::uint64_t to{};
        std::size_t rows{};
        std::uint64_t weight{};
        // Only a commit tells how large the state is, and lets the log be cut.
        bool room_is_tight{};
    };

    struct Writing {
        std::uint64_t applied{};
        std::uint64_t weight{};  // Of the commands since the latest commit began.
        bool is_a_commit{};
        // A change of members waits for a commit. All members write then, so nobody's log would
        // have a free disk without rests.
        bool is_owed{};
        bool is_urgent{};
    };

    // Members take turns, so that a majority has its disks free for the log.
    StateRhythm(std::uint16_t member, Time now)
        : shift_(member * (commands_max * 38 / 100)),
          thirds_(2 + member % 3U),
          written_at_(now),
          moved_at_(now) {}

    bool is_due(const Unwritten& state, Time now) {
        note(state.to, now);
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

    // Whether a shutdown leaves the commands that the state on disk lacks to the next start. It
    // then takes no longer than a crash.
    // Commands that a start has replayed count as pending until their commit has finished.
    // Otherwise each short run would lengthen the next start.
    static bool is_too_much_for_a_stop(std::uint64_t commands, std::uint64_t weight) {
        return commands > commands_at_a_stop_max || weight > weight_at_a_stop_max;
    }

    // To be asked at each tick.
    // The writer does not rest when the member is idle, when much has accumulated, when disk space
    // is short, or when a backup, a lagging member, a level mark or a shutdown is waiting for it.
    bool allows_rests(const Writing& writing, Time now) {
        note(writing.applied, now);
        owed_since_ = writing.is_owed ? std::optional(owed_since_.value_or(now)) : std::nullopt;
        if (writing.is_urgent || now - owed_since_.value_or(now) >= rests_while_owed) return false;
        return now - moved_at_ < rests_after_a_command &&
               writing.weight <
                   (writing.is_a_commit ? weight_beside_a_slow_commit : weight_beside_a_slow_merge);
    }

private:
    void note(std::uint64_t applied, Time now) {
        if (seen_ != applied) moved_at_ = now;
        seen_ = applied;
    }

    std::uint64_t shift_;
    std::uint64_t thirds_;  // Of what is gathered in bulk.
    std::uint64_t seen_ = 0;
    Time written_at_;
    Time moved_at_;
    std::optional<Time> owed_since_;
};

}  // namespace gavel::daemon
