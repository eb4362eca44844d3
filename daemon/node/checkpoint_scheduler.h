#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <optional>

namespace gavel::daemon {

// Decides when the state's writer works, so that it delays neither the log nor the core:
//  1. A commit is due after many commands, much data or a long time. Rare commits cost less per
//     command, but a start replays the log after the last one. Each member commits at other
//     revisions; otherwise the p99.9 latency of puts is 16% higher. Bulk commands are committed
//     sooner; otherwise large deletes are 9% slower, and a light client's p99 next to them is 8%
//     higher.
//  2. While commands arrive and nothing is urgent, the writer rests three times as long as it
//     works. At full speed it takes a processor and the whole disk, and log syncs queue behind it.
//     When all members commit at once, the p99 latency of puts is 7 times as high without rests.
//  3. The writer yields to a long command, because every client waits for the core. It then works
//     for as long as it has paused, because backups and member removals wait for it. Without this
//     rule, a light client's p99.9 latency next to large deletes is 12% higher.
// Owned by Disk. Only begin_job() and pause_if_due() are for the writer's thread; all other
// functions are for the core thread.
class CheckpointScheduler {
public:
    using Clock = std::chrono::steady_clock;
    using Time = Clock::time_point;
    static constexpr std::uint64_t commands_max = 50'000;
    static constexpr std::size_t rows_max = 256U << 10U;
    static constexpr std::uint64_t weight_max = 128U << 20U;  // See statemachine/rules/rules.h.

    struct Unwritten {
        std::uint64_t from{};  // This is the revision of the state on disk.
        std::uint64_t to{};
        std::size_t rows{};
        std::uint64_t weight{};
        bool is_space_tight{};  // Only a commit measures the state and allows log truncation.
    };
    struct Load {
        std::uint64_t applied{};
        std::uint64_t weight{};  // It covers the commands since the latest commit began.
        bool is_committing{};
        bool is_changing_members{};  // A membership change waits for a commit.
        bool is_urgent{};            // Something else waits for the writer, or space is short.
    };

    // A rest is limited, because a long step was mostly a wait for a slow disk.
    CheckpointScheduler(std::uint16_t member, Time now,
                        Clock::duration rest_max = std::chrono::milliseconds(20),
                        Clock::duration yield_max = std::chrono::milliseconds(250));

    bool is_commit_due(const Unwritten& state, Time now);
    void on_commit_begun(Time now) { committed_at_ = now; }
    // Returns true if a shutdown leaves so much to the next start, and thus takes no longer than a
    // crash. Replayed commands count until they are committed, or each short run would lengthen the
    // next start.
    static bool skips_final_commit(std::uint64_t commands, std::uint64_t weight) {
        return commands > 5'000 || weight > (8U << 20U);
    }

    // These two are called at each tick. Disabling rests also ends the current one.
    bool allows_rests(const Load& load, Time now);
    void enable_rests(bool is_enabled) { set_reason(rests_enabled_, is_enabled); }
    void on_turn_ended(bool long_command_follows);

    // The writer calls the second between the small steps of a job.
    void begin_job();
    void pause_if_due();

private:
    void record_applied(std::uint64_t applied, Time now);
    void set_reason(std::atomic<bool>& reason, bool holds);
    Time pause_while(const std::atomic<bool>& reason, Clock::duration limit);

    const std::uint64_t member_;
    const Clock::duration rest_max_;
    const Clock::duration yield_max_;

    std::uint64_t applied_ = 0;
    Time applied_at_;
    Time committed_at_;
    std::optional<Time> changing_members_since_;
    std::optional<Time> long_command_since_;
    Time core_busy_until_;

    // The two reasons for a pause change under the mutex, and can be read without it.
    std::mutex mutex_;
    std::condition_variable reason_ended_;
    std::atomic<bool> rests_enabled_ = false;
    std::atomic<bool> core_is_busy_ = false;
    // Only the writer uses this. It lies in the future while the writer makes up for a yield.
    Time working_since_;
};

}  // namespace gavel::daemon
