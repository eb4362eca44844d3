#pragma once

#include <cstdint>
#include <deque>
#include <string_view>
#include <utility>
#include <vector>

#include "statemachine/legacy/retained_changes.h"
#include "statemachine/limits.h"
#include "statemachine/step.h"
#include "statemachine/subject.h"

namespace gavel::statemachine::legacy {

// The latest changes, for watches that resume: the oldest are forgotten when there are too many or
// their values take too much room. The floor tells up to where. From level 8 on they pass to
// RetainedChanges instead, which keeps them for the prefixes that change little.
class WatchHistory {
public:
    WatchHistory(const Limits& limits, HistoryGaps& gaps)
        : limits_(limits), retained_(limits, gaps) {}

    void add(Step& step, Ptr<Change> change);
    // Enforces the limits. Every command ends with this.
    void trim(Step& step);
    // Forgets the changes with a value of the key, but for that of `present`. Returns whether
    // there was any.
    bool erase(Step& step, std::string_view key, Revision present);

    void load(Ptr<Change> change, RowMeasure measure) { keep(std::move(change), measure); }
    void finish_load(Revision floor);

    // Every change above it is here.
    Revision floor() const { return floor_; }
    // The same for one name, or for a prefix of names. It is never above floor().
    Revision floor(const Subject& subject, bool is_prefix) const;
    std::vector<Ptr<Change>> since(Revision revision, std::size_t limit) const;
    std::vector<Ptr<Change>> before(Revision revision, std::size_t limit) const;
    void erase_rows(Step& step) const;
    void append_rows(std::vector<Row>& rows) const;
    void check_invariants() const;

private:
    void keep(Ptr<Change> change, RowMeasure measure);
    void forget_oldest(Step& step);

    const Limits& limits_;
    std::deque<StoredChange> changes_;  // By revision; all are above the floor.
    std::uint64_t bytes_{};
    Revision floor_{};
    RetainedChanges retained_;
};

}  // namespace gavel::statemachine::legacy
