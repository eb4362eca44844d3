#pragma once

#include <chrono>
#include <cstdint>

#include "core/policy/lifecycle.h"
#include "daemon/node/disk.h"
#include "daemon/node/disk_monitor.h"
#include "daemon/node/local_member.h"
#include "daemon/node/snapshot_server.h"

namespace gavel::daemon {

// Gives the state's writer its work (commits, format level marks and compaction) at the times that
// the CheckpointScheduler chooses, and truncates the log behind it. Owned by the node and used only
// on the core thread.
class Checkpointer {
public:
    Checkpointer(std::uint64_t log_retain, LocalMember& member, const core::Lifecycle& lifecycle,
                 Disk& disk, DiskMonitor& monitor, SnapshotServer& snapshots);

    // These make commits due until the state on disk has reached the current slot, or that slot.
    void request_commit() { requested_slot_ = member_.globals().slot.number; }
    void request_commit_through(std::uint64_t slot);

    // Returns the format level with which the directory is to be marked.
    statemachine::FormatLevel wanted_level() const;
    // At each tick, a running member calls mark_level(), and then any member calls tick().
    void mark_level();
    void tick();

    // These two start a commit if the writer is idle. The member must be running.
    void commit_now() { commit(true); }
    void commit_if_much_is_unwritten();
    // Returns true if a shutdown leaves the unwritten commands to the next start, because a commit
    // would take too long.
    bool leave_to_next_start();

private:
    using Clock = std::chrono::steady_clock;

    void commit(bool is_urgent);
    bool has_used_share(std::uint64_t divisor) const;
    statemachine::Revision durable_revision() const;
    bool is_space_tight() const;
    bool writer_may_rest();

    std::uint64_t log_retain_;
    LocalMember& member_;
    const core::Lifecycle& lifecycle_;
    Disk& disk_;
    DiskMonitor& monitor_;
    SnapshotServer& snapshots_;
    std::uint64_t requested_slot_ = 0;
    std::uint64_t committing_weight_ = 0;  // The commands of the latest commit have this weight.
    Clock::time_point next_mark_at_{};
};

}  // namespace gavel::daemon
