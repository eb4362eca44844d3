#pragma once

#include <cstdint>
#include <deque>

#include "base/slot.h"
#include "statemachine/state.h"

namespace gavel::core {

// Converts between slots and revisions, so that lag and log retention count commands, however many
// share a slot. It is exact for the recent slots that this member executed in this run. Before and
// after those, it assumes one command in each slot. Owned by Context.
class RevisionIndex {
public:
    // The state is at the end of a slot. Later calls must not go back.
    void record(Slot slot, statemachine::Revision revision);

    // Returns the revision of the slot's last command.
    statemachine::Revision revision_at(Slot slot) const;
    // Returns the last slot that has no command above the revision.
    Slot slot_at(statemachine::Revision revision) const;
    std::uint64_t commands_between(Slot earlier, Slot later) const {
        return earlier < later ? revision_at(later) - revision_at(earlier) : 0;
    }

private:
    struct Point {
        Slot slot{};
        statemachine::Revision revision{};
        std::uint64_t offset() const { return revision - slot.number; }
    };

    std::deque<Point> points_;  // Each has a higher offset than the one before.
};

}  // namespace gavel::core
