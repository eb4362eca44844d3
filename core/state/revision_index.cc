#include "core/state/revision_index.h"

#include <algorithm>
#include <cstddef>

namespace gavel::core {

void RevisionIndex::record(Slot slot, statemachine::Revision revision) {
    constexpr std::size_t points_max = 65'536;
    const Point point{slot, revision};
    if (!points_.empty() && points_.back().offset() == point.offset()) return;
    if (points_.size() == points_max) points_.pop_front();
    points_.push_back(point);
}

statemachine::Revision RevisionIndex::revision_at(Slot slot) const {
    if (points_.empty() || slot == Slot{}) return slot.number;
    const auto next = std::ranges::upper_bound(points_, slot, {}, &Point::slot);
    return slot.number + (next == points_.begin() ? next : next - 1)->offset();
}

Slot RevisionIndex::slot_at(statemachine::Revision revision) const {
    if (points_.empty()) return {revision};
    const auto next = std::ranges::upper_bound(points_, revision, {}, &Point::revision);
    const std::uint64_t offset = (next == points_.begin() ? next : next - 1)->offset();
    const Slot slot{revision - std::min(revision, offset)};
    return next == points_.end() ? slot : std::min(slot, Slot{next->slot - Slot{1}});
}

}  // namespace gavel::core
