#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <vector>

#include "alarms/alarm.h"
#include "statemachine/rows/row_measure.h"

namespace gavel::core {

// One bound on the memory of a process.
struct MemoryLimit {
    enum class Source : std::uint8_t { machine, cgroup, data_rlimit, address_space_rlimit };

    Source source{};
    std::uint64_t bytes{};
    // What the kernel cannot reclaim, of all processes under this limit. It excludes the page cache
    // and mapped files.
    std::uint64_t used{};

    bool operator==(const MemoryLimit&) const = default;
};

// Decides how much memory the state may take, and whether the memory as a whole is running out
// (docs/hardware.md, Memory). Pure: samples of the limits and of the state come in.
class MemoryPolicy {
public:
    // Describes the measured use, which includes other processes under the same limit.
    enum class Pressure : std::uint8_t {
        normal,
        high,      // Raises an alarm.
        critical,  // A leader hands over.
    };

    // The pressure rises by at most one step for each sample, so an alarm comes first. A sample
    // without limits changes nothing. A fetch goes on while a sample is being read, so the caller
    // passes the value of fetched() from before it.
    void observe(const std::vector<MemoryLimit>& limits, std::uint64_t fetched_before = 0);
    // The size of the process would mislead: it includes requests in flight, a snapshot that is
    // being fetched, and freed pages that the allocator keeps.
    void observe_state(const statemachine::StateMemory& state);
    // Takes the memory of what has been fetched of a snapshot, or nothing if none is needed.
    // Returns false if the fetch has to be abandoned, because the member would be killed. The alarm
    // of critical pressure then stays until no snapshot is needed.
    [[nodiscard]] bool affords_snapshot(std::optional<std::uint64_t> fetched);

    std::uint64_t fetched() const { return fetched_; }
    Pressure pressure() const { return pressure_; }
    // The limit that is closest to being reached.
    const MemoryLimit& tightest() const { return tightest_; }
    std::optional<Alarm> pressure_alarm() const;

    // The latest estimate. It leaves out the key history, unless that causes a rejection of writes
    // or is about to.
    std::uint64_t state_bytes() const;
    std::uint64_t state_share() const;
    // The memory of the key history that has to go for the state to fit its share.
    std::uint64_t excess_history() const { return excess_history_; }
    // The state without key history is close to its share, and has raised its alarm.
    bool state_is_nearly_full() const { return without_history_ >= state_share() / 8 * 7; }
    // The state must not grow: it has its share without key history, or that is not shed in time.
    bool state_is_full() const { return state_is_full_; }
    // The pressure is critical, and the state is large enough to matter. Rejecting the writes of a
    // smaller state and removing its history would not help against other processes.
    bool state_adds_to_pressure() const;

    // Bounds the weight of the commands whose rows wait in memory for a commit.
    std::uint64_t for_unwritten() const { return smallest_ / 8; }
    // Bounds the bytes of the values that a leader has proposed and that are not chosen yet.
    std::uint64_t for_open_values() const;
    // Partly used huge pages can take hundreds of MiB that the estimate does not count.
    bool affords_huge_pages() const { return smallest_ >= 4ULL << 30; }

private:
    std::uint64_t smallest_ = std::numeric_limits<std::int64_t>::max();
    MemoryLimit tightest_{};
    Pressure pressure_ = Pressure::normal;
    std::uint64_t with_history_ = 0;  // The two estimates of the state.
    std::uint64_t without_history_ = 0;
    std::uint64_t excess_history_ = 0;
    bool state_is_full_ = false;

    std::uint64_t fetched_ = 0;
    std::uint64_t fetched_at_sample_ = 0;
    bool has_abandoned_snapshot_ = false;
};

}  // namespace gavel::core
