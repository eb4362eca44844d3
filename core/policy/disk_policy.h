#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "core/core.h"
#include "core/policy/memory_policy.h"
#include "core/status.h"
#include "paxos/types.h"
#include "proto/peer_message.h"

namespace gavel::core {

// Divides the disk space that a member's options and its volume allow between the log and the state
// (docs/storage.md, "Disk space"). It is a value that describes one measurement of the disk.
struct DiskBudget {
    static constexpr std::uint64_t unlimited = 1ULL << 52;

    // The files of the log or of the state, and the volume that holds them.
    struct Files {
        std::uint64_t file_bytes{};  // Includes the space that is reserved for them.
        std::uint64_t free_bytes = unlimited;
        std::uint64_t volume_bytes = unlimited;
    };
    struct Space {
        Files log{};
        Files state{};
        bool is_one_volume = true;
        bool has_lost_file{};  // An open file was removed, so the next start will not find it.
    };

    Space space{};
    std::uint64_t log_map_bytes = unlimited;
    std::uint64_t state_map_bytes = unlimited;
    std::uint64_t state_bytes{};  // In use on the disk.

    // Returns the size that the log's file may reach.
    std::uint64_t for_log() const;
    // Returns the space that the volume has for the state's files.
    std::uint64_t for_state() const;
    // Returns the part of for_state() that the state does not use.
    std::uint64_t beside_state() const;
    // Returns the bytes that one commit of the state may write.
    std::uint64_t for_a_commit() const;
    // Returns the bytes of the values that a leader may have proposed and not yet chosen.
    std::uint64_t for_open_values() const;

    std::uint64_t free_bytes() const;
    // Returns the part of for_state() that the state may fill.
    std::uint64_t volume_share() const;
    // The volume has no space for a larger state.
    bool is_short() const;
    // The volume is short of space, or soon may be.
    bool is_filling() const;

    // Returns the part of its size limit that the state may fill.
    std::uint64_t map_share() const;
    bool fills_map() const { return state_bytes >= map_share(); }

    // Returns the same disk with a state that is larger by `bytes`.
    DiskBudget with_growth(std::uint64_t bytes) const;
};

// The state of a member's volume, from best to worst. Each but the first has an alarm.
enum class DiskState : std::uint8_t {
    normal,
    filling,
    short_of_space,  // The volume has no space for a larger state.
    full,            // The member cannot write.
    file_removed,    // The process goes on, because a backup may save the last copy of the state.
};
std::optional<Alarm> alarm_of(DiskState state);

// What the policy needs to know of the state.
struct StateCounts {
    statemachine::StateMemory memory{};
    std::uint64_t key_bytes{};
    std::uint64_t version_bytes{};  // As the state machine counts them, with their overhead.
};

// What the policy needs to know of a Core.
struct CoreObservation {
    std::uint64_t dirty_bytes{};
    std::uint64_t unwritten_cost{};
    bool is_behind{};     // It hears no leader, or knows of chosen values that it lacks.
    bool has_snapshot{};  // It has fetched a whole snapshot.
    // False only if a state file is corrupt and the snapshot does not fit next to it. The member
    // could not load its own state again if the installation failed.
    bool snapshot_fits = true;
    // The memory of the snapshot that it is fetching; nothing if it fetches none.
    std::optional<std::uint64_t> fetched_memory{};
};
// The driver sets `snapshot_fits`.
CoreObservation observe_core(const Core& core);

// One measurement of a member. The defaults describe an idle disk without limits.
struct DiskObservation {
    paxos::Tick now{};
    DiskBudget budget{};

    statemachine::Revision applied{};     // The slot of the state in memory.
    statemachine::Revision durable{};     // The slot of the state on disk.
    statemachine::Revision log_oldest{};  // The first slot in the log.

    bool log_is_nearly_full{};
    bool log_is_overloaded{};  // Too many bytes wait to become durable.
    bool log_is_stalled{};     // One write has taken DiskPolicy::Limits::stall_ms.
    bool log_waits_for_space{};

    bool state_is_idle = true;
    bool state_is_committing{};  // The state's writer is busy with a commit, not with other work.
    bool state_waits_for_space{};

    bool is_installing{};
    std::optional<CoreObservation> core{};

    bool waits_for_space() const { return log_waits_for_space || state_waits_for_space; }
    // Estimates by how many bytes the next commit grows the state's files.
    std::uint64_t growth() const;
};

// What an observation means for the member.
struct DiskCondition {
    enum class Stall : std::uint8_t {
        none,
        stalled,  // The member still executes what the others choose.
        jammed,   // So much is waiting that it accepts no more values.
    };
    // An installation ends the Core, which could still serve stale reads and backups. A fetched
    // snapshot therefore waits while the installation might have to wait for space.
    enum class SnapshotHold : std::uint8_t { none, behind_a_write, for_space };

    DiskState state{};
    Stall stall{};
    SnapshotHold snapshot{};
    // Neither a newer snapshot nor the log has made up for a snapshot that was abandoned.
    bool misses_snapshot{};
    bool holds_back{};  // The member adds no values to its log for now.
    // The member executes nothing, while the others go on or might do so.
    bool is_left_behind{};

    bool cannot_write() const { return state >= DiskState::full; }
    bool holds_snapshot() const { return snapshot != SnapshotHold::none; }
    bool rejects_writes() const { return cannot_write() || is_left_behind; }
    // The others must not count on this member's vote, although it may still vote.
    bool stands_still() const {
        return cannot_write() || stall != Stall::none || snapshot == SnapshotHold::for_space ||
               misses_snapshot;
    }
};

// What the driver has to do after a tick.
struct DiskTransition {
    DiskState from{};
    DiskState to{};
    // Clients that wait for a lock or a change would wait in vain, and are sent to another member.
    bool fell_behind{};
};

// The instructions for the Core before a turn. Each field goes to the Core's method of that
// purpose.
struct DiskDecision {
    VolumeState volume{};
    bool spares_room{};
    bool spares_room_changed{};
    bool storage_is_low{};
    std::uint64_t excess_history{};  // In the unit of StateCounts::version_bytes.
    bool holds_back{};
    bool puts_snapshots_off{};
    bool abandons_snapshot{};
    std::uint64_t open_bytes_max{};
};
void apply_decision(const DiskDecision& decision, Core& core);

// Decides what a member does when its disk is full, slow or stalled, or its memory runs out. Owned
// by the driver of a Core, and used only on the core's thread. It outlives each Core of a run.
//
// The driver calls tick() at each tick, and then passes `log_is_overloaded` to Core::on_overload().
// It calls steer() before each turn, asks drops() and withholds() about peer messages, and reports
// commits and installations. The const methods may be called at any time.
class DiskPolicy {
public:
    struct Limits {
        // Bounds the commands that wait for a busy writer, so that neither the next commit nor the
        // next start grows without end. It is several times the weight at which a commit is due.
        std::uint64_t unwritten_weight = 1ULL << 30;
        std::uint64_t stall_ms = 10'000;
    };

    DiskPolicy() = default;
    explicit DiskPolicy(Limits limits) : limits_(limits) {}

    // The driver passes samples of the memory limits here. Without any, memory is unlimited.
    MemoryPolicy& memory() { return memory_; }
    const MemoryPolicy& memory() const { return memory_; }

    // Only this method changes state().
    DiskTransition tick(const DiskObservation& disk);
    DiskState state() const { return state_; }
    bool cannot_write() const { return state_ >= DiskState::full; }
    DiskCondition assess(const DiskObservation& disk) const;

    // These two need an observation with a Core. steer() decides and applies the decision.
    DiskDecision decide(const DiskObservation& disk, const StateCounts& counts,
                        bool others_can_go_on);
    void steer(Core& core, const DiskObservation& disk);

    // Returns whether a received message is dropped. Its sender repeats it, whereas the member
    // could not drop what it has accepted.
    bool drops(const proto::PeerMessage& message, const DiskObservation& disk,
               paxos::Slot chosen_prefix) const;
    // Returns whether a message of the Core is not sent, because its response would be dropped.
    bool withholds(const proto::PeerMessage& message) const;

    // Adds figures, alarms and readiness.
    void add_to(Status& status, const DiskObservation& disk,
                const std::optional<std::string>& corrupt_file) const;

    void on_core_started(const DiskObservation& disk);
    // The observation is from before the Core hands its rows over.
    void on_commit_begun(const DiskObservation& disk) { committing_growth_ = disk.growth(); }
    // The member has tried to record a peer's start. Such a write does not wait for space.
    void on_peer_start_written(bool found_space, paxos::Tick now);
    // Returns how long the installation may wait for space. `applied` is of the Core that ends.
    std::chrono::seconds begin_install(statemachine::Revision applied);
    void on_installed() { abandoned_snapshot_ = 0; }
    void on_install_abandoned(statemachine::Revision slot) { abandoned_snapshot_ = slot; }

    // These two need an observation with a Core. The weight is that of the commands since the
    // latest commit began.
    std::uint64_t unwritten_weight(const DiskObservation& disk) const;
    // A commit is due, because its result may start or end the rejection of writes.
    bool needs_state_size(const DiskObservation& disk) const;

private:
    DiskState next_state(const DiskObservation& disk) const;
    bool must_hold_back(const DiskObservation& disk) const;
    bool misses_snapshot(const DiskObservation& disk) const;
    DiskBudget expected_budget(const DiskObservation& disk) const;
    std::uint64_t excess_history(const DiskObservation& disk, const StateCounts& counts,
                                 std::uint64_t excess_on_disk);

    Limits limits_{};
    MemoryPolicy memory_{};
    DiskState state_ = DiskState::normal;
    paxos::Tick filling_until_{};
    paxos::Tick full_until_{};
    std::optional<paxos::Tick> waits_for_a_write_since_{};
    bool was_left_behind_ = false;
    bool spares_room_ = false;
    // The size of the key history at which the state would fit its disk, as of that commit.
    struct HistoryTarget {
        statemachine::Revision durable{};
        std::uint64_t version_bytes{};
    };
    std::optional<HistoryTarget> history_target_{};

    std::uint64_t committing_growth_ = 0;
    // The commands that the Core found executed beyond the state on disk when it started.
    statemachine::Revision inherited_through_ = 0;
    std::uint64_t inherited_weight_ = 0;

    statemachine::Revision abandoned_snapshot_ = 0;  // Its slot; 0 if there is none.
    std::chrono::seconds install_patience_{};
};

}  // namespace gavel::core
