// StateFiles: when it merges in place, and when it bars snapshots for that.

#include <algorithm>
#include <cerrno>
#include <thread>

#include "persistence/failure.h"
#include "persistence/state/merge_in_place.h"
#include "persistence/state/row_file_backend.h"

namespace gavel::persistence {

// A snapshot keeps the blocks that a step would free.
bool StateFiles::may_merge_in_place() const { return !has_snapshots() && !stops_merging_; }

bool StateFiles::is_due_in_place() const {
    if (!may_merge_in_place() || Clock::now() < no_step_before_) return false;
    const auto all = sizes();
    const MergePlan plan = plan_for(all);
    return chain_.files_in_place() != 0 ||
           (plan.merges_all() && folder_.room() < plan.bytes_to_merge_all());
}

// It does not look at snapshots, for the caller may have them cut.
bool StateFiles::can_step() {
    return !folder_.is_removed() && folder_.makes_holes() && !chain_.unreadable_file() &&
           chain_.frees_its_fronts();
}

bool StateFiles::merge_in_place(const Between& between) {
    // Each step writes the index of the whole part, so a large state takes larger ones.
    const std::uint64_t usual_bytes = std::max(merge_step_bytes, live_bytes_ / 256);
    std::uint64_t bytes = 0;
    bool has_stepped = false;
    room_too_small_.reset();
    try {
        if (can_step()) {
            bytes = std::min(usual_bytes, folder_.room() / 2);
            has_stepped = merge_a_step_in_place(folder_, seal_, chain_, bytes, between);
            chain_.sweep();
        }
    } catch (const DiskError& error) {
        if (!error.is_for_want_of_room()) throw;
        folder_.refill_reserve(bytes);
        room_too_small_ = folder_.room();
        has_stepped = false;
    }
    if (!has_stepped) no_step_before_ = Clock::now() + std::chrono::seconds(1);
    if (!has_stepped || chain_.files_in_place() == 0) bars_snapshots_ = false;
    return has_stepped;
}

// The member cuts barred snapshots at its next turn. After a second the write fails for want of
// room, so that the member raises its alarm.
void StateFiles::await_the_end_of_snapshots() const {
    const auto until = Clock::now() + std::chrono::seconds(1);
    while (has_snapshots() && !stops_merging_) {
        if (Clock::now() >= until) throw DiskError{"write a row file", ENOSPC};
        std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
}

// The file that follows must not take the room for the steps, while stale rows could give it some.
void StateFiles::make_room_in_place(std::uint64_t file_bytes, const Between& between) {
    while (plan_for(sizes()).must_merge_in_place_before(file_bytes, folder_.room())) {
        drop_merge();
        // Where steps are of no use, a backup is worth more: it may be the last copy.
        bars_snapshots_ = !stops_merging_ && can_step() && folder_.room() > room_too_small_;
        if (bars_snapshots_) await_the_end_of_snapshots();
        if (has_snapshots() || !merge_in_place(between)) break;
    }
    if (chain_.files_in_place() == 0) bars_snapshots_ = false;
}

}  // namespace gavel::persistence
