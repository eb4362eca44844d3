#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "core/core.h"
#include "core/policy/disk_budget.h"
#include "core/policy/memory_policy.h"
#include "core/status.h"
#include "paxos/types.h"
#include "proto/peer_message.h"

namespace gavel::core {

// The state of a member's volume, from best to worst. Each but the first has an alarm.
enum class DiskState : std::uint8_t {
    normal,
    filling,
    short_of_space,  // The volume has no space for a larger state.
    full_for_state,  // A commit waits for space, but the log goes on in its own file.
    full,            // The member cannot write.
    file_removed,    // The process goes on, because a backup may save the last copy of the state.
};
std::optional<Alarm> alarm_of(DiskState state);

// What the policy needs to know of a Core.
struct CoreObservation {
    std::uint64_t dirty_bytes{};
    std::uint64_t unwritten_cost{};
    bool is_behind{};     // It hears no leader, or knows of chosen values that it lacks.
    bool has_snapshot{};  // It has fetched a whole snapshot.
    // False only if a state file is corrupt and the snapshot does not fit next to it. The member
    // could not load its own state again if the installation failed.
    bool snapshot_fits = true;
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
    bool state_reserve_fails{};  // Some volumes refuse writes even after the reserve was freed.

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

    // Open snapshots are closed then, because their pages may be all the space that there is.
    bool became_full() const { return to == DiskState::full && from != to; }
};

// The instructions for the Core before a turn. Each field goes to the Core's method of that
// purpose.
struct DiskDecision {
    VolumeState volume{};
    bool spares_room{};
    bool spares_room_changed{};
    bool storage_is_low{};
    std::uint64_t excess_history{};
    bool holds_back{};
    bool puts_snapshots_off{};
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

    // Returns the space that the volume should reserve for unwritten rows.
    std::uint64_t bytes_to_reserve(const DiskObservation& disk) const;
    // These two need an observation with a Core. The weight is that of the commands since the
    // latest commit began.
    std::uint64_t unwritten_weight(const DiskObservation& disk) const;
    // A commit is due, because its result may start or end the rejection of writes.
    bool needs_state_size(const DiskObservation& disk) const;

private:
    DiskState next_state(const DiskObservation& disk) const;
    bool can_go_on_in_log(const DiskObservation& disk) const;
    bool must_hold_back(const DiskObservation& disk) const;
    bool misses_snapshot(const DiskObservation& disk) const;
    DiskBudget expected_budget(const DiskObservation& disk) const;

    Limits limits_{};
    MemoryPolicy memory_{};
    DiskState state_ = DiskState::normal;
    paxos::Tick filling_until_{};
    paxos::Tick full_until_{};
    std::optional<paxos::Tick> waits_for_a_write_since_{};
    bool was_left_behind_ = false;
    bool spares_room_ = false;

    std::uint64_t committing_growth_ = 0;
    // The commands that the Core found executed beyond the state on disk when it started.
    statemachine::Revision inherited_through_ = 0;
    std::uint64_t inherited_weight_ = 0;

    statemachine::Revision abandoned_snapshot_ = 0;  // Its slot; 0 if there is none.
    std::chrono::seconds install_patience_{};
};

}  // namespace gavel::core
