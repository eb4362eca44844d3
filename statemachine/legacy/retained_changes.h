#pragma once

#include <absl/container/btree_map.h>

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "statemachine/limits.h"
#include "statemachine/retention/fair_share.h"
#include "statemachine/retention/history_gaps.h"
#include "statemachine/step.h"
#include "statemachine/subject.h"

namespace gavel::statemachine::legacy {

// A row of the watch history.
struct StoredChange {
    Revision revision{};
    Ptr<Change> change{};
    RowMeasure measure{};
    std::uint64_t bytes{};  // This is its footprint().
};

// The older part of the watch history, at level 8. It takes the changes that leave the recent
// part, and discards those of the heaviest prefix first. A watch can resume across it as long as no
// gap matches its filter. A change counts towards the name of its first event.
class RetainedChanges {
public:
    RetainedChanges(const Limits& limits, HistoryGaps& gaps);

    // Takes the oldest change of the recent part, which was complete above `floor`.
    void add(Step& step, StoredChange stored, Revision floor);
    // Enforces the limits. Every command ends with this.
    void trim(Step& step);
    // Returns whether any change matched.
    bool discard_if(Step& step, const std::function<bool(const Change&)>& matches);

    // Returns the revision above which no change of the subject, or of the names that start with
    // it, was discarded. Returns nothing if no change was ever added.
    std::optional<Revision> floor(const Subject& subject, bool is_prefix) const;
    // Returns up to `limit` changes above the revision, oldest first.
    std::vector<Ptr<Change>> since(Revision revision, std::size_t limit) const;
    // Appends the changes below the revision, newest first, until `found` has `limit` of them.
    void append_before(Revision revision, std::size_t limit, std::vector<Ptr<Change>>& found) const;

    void load(StoredChange stored);
    void erase_rows(Step& step) const;
    void append_rows(std::vector<Row>& rows) const;
    void check_invariants(Revision recent_floor) const;

private:
    // Removes the change. The caller updates the share and the gaps.
    Ptr<Change> take(Step& step, Revision revision);
    void discard(Step& step, Revision revision);
    void discard_from_heaviest(Step& step);

    const Limits& limits_;
    absl::btree_map<Revision, StoredChange> changes_;
    FairShare share_;
    HistoryGaps& gaps_;
};

}  // namespace gavel::statemachine::legacy
