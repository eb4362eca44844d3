#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <vector>

#include "core/core.h"
#include "core/policy/disk_policy.h"
#include "core/snapshot/snapshot_source.h"
#include "daemon/node/checkpoint_scheduler.h"
#include "daemon/node/job_queue.h"
#include "persistence/log/log_store.h"
#include "persistence/state/state_store.h"

namespace gavel::daemon {

// Loads the stored state into an empty machine. The machine stays empty if the store is new.
std::optional<persistence::StorageError> load_machine(const persistence::StateStore& state,
                                                      statemachine::Machine& machine);

// The two environments and their writers, as the core thread sees them. While one batch of the log
// is being synced the next one collects (group commit); messages that rest on a batch come back
// when it is durable. Meanwhile a third thread keeps the log: moves what stands in its journal to
// the tables, and cuts what is no longer needed. The state follows in the background: a batch of it
// is started only once every record handed over before it is durable, and the log is cut only
// behind the durable state. A fourth reads the state for members that fetch a snapshot. A fifth
// writes what is noted beside the log's entries, and a sixth looks at the volume and keeps the
// reserves.
//
// Every call and callback is on the core thread, but for the writers' own jobs.
class Disk {
public:
    using Post = JobQueue::Post;

    Disk(persistence::LogStore log, persistence::StateStore state, Slot durable_slot, Post post);

    // The log: `released` gets each message, in order, once all records handed over before it and
    // with it are durable. Without records, and with nothing under way, that is at once.
    void append(std::vector<paxos::Record> records, std::vector<core::Outgoing> once_durable);
    std::function<void(std::vector<core::Outgoing>)> released{};
    // Hears how long each batch took, before its messages are released. It may be empty.
    std::function<void(std::chrono::milliseconds)> committed{};
    // More waits to become durable than should: the disk stalls or is too slow. What comes is still
    // taken, as it must be; the caller sees to it that less comes.
    bool is_overloaded() const { return waiting_bytes_ > waiting_bytes_max; }
    static constexpr std::size_t waiting_bytes_max = 64U << 20;
    // A write to the log has been under way for so long that nobody should count on this member.
    bool stalls() const;
    static constexpr std::chrono::seconds stall_time{10};
    // The log lacks room for much more, and some of it can go once it is in the durable state.
    bool log_is_nearly_full() const { return log_.is_nearly_full(waiting_bytes_); }

    // As of the last look at the volume, which runs aside.
    const core::DiskBudget& room() const { return room_; }
    void look_at_volume();
    CheckpointScheduler& scheduler() { return scheduler_; }
    // A writer has found the volume full, and tries again until it is not.
    bool waits_for_room() const {
        return log_.room_wait().is_waiting() || state_.room_wait().is_waiting();
    }
    // While it is not allowed, a full volume ends the process. From any thread.
    void allow_waiting(bool allowed);

    // Bytes that the state has, and those that the batch on its way writes anew, about.
    std::uint64_t state_bytes() const { return room_.state_bytes; }
    std::uint64_t state_bytes_coming() const { return state_bytes_coming_; }

    // The state: only when state_is_idle().
    bool state_is_idle() const { return !state_busy_ && !held_state_; }
    void commit_state(core::StateBatch batch);
    // A step of what the store does between commits, if the writer is idle and there is any.
    void tidy_state();
    Slot durable_slot() const { return durable_slot_; }

    // Marks the directory with that level, the state before the log: only when state_is_idle(). It
    // may find no room, and marked() then stays as it is.
    void mark(statemachine::FormatLevel level);
    // Does the same on this thread, for an initial member that has no state yet.
    void mark_now(statemachine::FormatLevel level);
    statemachine::FormatLevel marked() const { return marked_; }
    // Above marked() if the last run ended between the two marks.
    statemachine::FormatLevel state_marked_at_first() const { return state_marked_at_first_; }

    // Entries up to `through` are no longer needed; removed some at a time. When the log is crowded
    // more of them go, the oldest first, but none that the durable state lacks. Due at each tick.
    void cut(paxos::Slot through);
    // What was noted of other members reaches the disk soon.
    void keep_notes();
    // One of the log's try_to_...(), on a thread of its own. `done` hears whether it found room.
    void write_note(std::function<bool(persistence::LogStore&)> write,
                    std::function<void(bool)> done);
    // Ends the keeping of the log soon. What is left to cut can be cut later.
    void stop_keeping();

    // Chosen values for a peer that asks; bounded, on the core thread, from memory-mapped pages.
    // There may be none yet; of what the durable state holds there are some soon.
    paxos::LearnAnswer read(const paxos::LogRead& wanted);

    // The state as it is on the disk now, for another member. Null: it cannot be had.
    std::unique_ptr<core::SnapshotReader> snapshot() const;
    // Runs `job` on a thread of its own, then `done` on the core's: one job after the other.
    // Whoever waits for the end of its last one before it has the next keeps the queue short.
    void run_aside(std::function<void()> job, std::function<void()> done);

    // The state is replaced by one that another member handed on, the log cut up to its slot and
    // the boot counter raised: then `done` gets what a member finds that starts from there. A
    // crash leaves the old state or the new one. Only when idle(), and until then nothing else is
    // to be started; `snapshot` stays as it is.
    //
    // A snapshot that finds no room within `patience` is given up, for a newer one may be smaller.
    // The member then starts from its own state, as after a crash.
    struct Fresh {
        std::uint64_t boot{};
        Result<paxos::Durable, persistence::StorageError> durable{paxos::Durable()};
        std::optional<statemachine::Machine> own_state{};  // Only where the snapshot was given up.
    };
    void install(const statemachine::Machine& snapshot, std::chrono::seconds patience,
                 std::function<statemachine::Machine()> blank, std::function<void(Fresh)> done);

    // The first state of a founder, which has no rows. Durable when it returns, with what a member
    // finds that starts from there.
    Result<paxos::Durable, persistence::StorageError> found(const statemachine::Globals& globals);

    // For the end of the process: idle() no longer waits for a commit or a merge, for files of rows
    // bear a crash at any moment. The log notes that everything up to `chosen` is chosen, so the
    // next start knows all that this run knew. False: the log cannot stand in for the state.
    bool leave_state_behind(paxos::Slot chosen);
    bool idle() const {
        const bool may_be_left = is_state_left_behind_ && (!state_busy_ || writes_rows_);
        return !log_busy_ && !keeping_ && notes_.is_idle() && collecting_.empty() &&
               (state_is_idle() || may_be_left);
    }
    std::uint64_t commits() const { return durable_; }
    persistence::LogStore& log() { return log_; }
    const persistence::LogStore& log() const { return log_; }
    const persistence::StateStore& state() const { return state_; }

private:
    struct Batch {
        std::vector<paxos::Record> records{};
        std::vector<core::Outgoing> once_durable{};
        std::size_t bytes = 0;
        bool empty() const { return records.empty() && once_durable.empty(); }
    };

    void start_log();
    void start_keeping();
    void keep_soon();
    void start_state();
    void on_log_durable(Batch batch);

    persistence::LogStore log_;
    persistence::StateStore state_;
    Post post_;
    CheckpointScheduler scheduler_{log_.identity().member, std::chrono::steady_clock::now()};
    persistence::Volume volume_;
    core::DiskBudget room_;
    bool looking_ = false;
    Batch collecting_;
    std::size_t waiting_bytes_ = 0;  // Of what collects and what is being synced.
    bool log_busy_ = false;
    std::chrono::steady_clock::time_point log_began_at_{};
    std::stop_source stopping_;
    bool keeping_ = false;
    // A cut takes many writes, so each of them counts for itself.
    paxos::Slot oldest_seen_{};
    std::chrono::steady_clock::time_point keeper_moved_at_{};
    std::stop_source cutting_;    // Of the keeping under way, for work that should not wait for it.
    bool asked_in_vain_ = false;  // For what the tables have once the log is kept.
    bool notes_wait_ = false;
    bool state_busy_ = false;
    bool writes_rows_ = false;  // It is busy with a commit or with tidying.
    bool is_state_left_behind_ = false;
    std::uint64_t handed_ = 0;   // Batches given to the log's writer.
    std::uint64_t durable_ = 0;  // ... and known durable.
    std::optional<core::StateBatch> held_state_;
    std::uint64_t state_bytes_coming_ = 0;
    std::uint64_t held_until_ = 0;  // The batch that must be durable first.
    Slot durable_slot_;
    statemachine::FormatLevel marked_ = log_.marked();
    statemachine::FormatLevel state_marked_at_first_ = state_.marked();
    paxos::Slot cut_target_{};
    // A peer may ask for the same slot again and again.
    std::map<paxos::MemberId, paxos::Slot> told_damaged_;
    // Last, so that they end before what their jobs touch.
    Writer log_writer_{"gaveld-log"};
    Writer log_keeper_{"gaveld-keeper"};
    Writer state_writer_{"gaveld-state", Writer::Priority::low};
    JobQueue aside_{"gaveld-reader", post_};
    JobQueue lookout_{"gaveld-volume", post_};
    JobQueue notes_{"gaveld-notes", post_};
};

}  // namespace gavel::daemon
