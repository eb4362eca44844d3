#include "statemachine/legacy/retained_changes.h"

#include <map>
#include <string>
#include <utility>

#include "base/invariant.h"

namespace gavel::statemachine::legacy {
namespace {

// The memory that a change takes beyond its footprint. It is a constant, not a sizeof, because all
// members must discard the same changes.
constexpr std::uint64_t change_overhead_bytes = 384;
constexpr std::uint64_t retained_groups = 64;
constexpr int changes_expired_per_command = 8;

FairShare::Item item_of(const StoredChange& stored) {
    const auto& events = stored.change->events;
    const Subject subject = events.empty() ? Subject{} : subject_of(events.front().body);
    return {.age = stored.revision,
            .name = subject.name,
            .weight = stored.bytes + change_overhead_bytes,
            .category = FairShare::category_of(subject)};
}

}  // namespace

RetainedChanges::RetainedChanges(const Limits& limits, HistoryGaps& gaps)
    : limits_(limits), share_(limits.retained_history_bytes / retained_groups), gaps_(gaps) {}

void RetainedChanges::add(Step& step, StoredChange stored, Revision floor) {
    gaps_.start(step, floor);
    load(std::move(stored));
}

void RetainedChanges::load(StoredChange stored) {
    share_.add(item_of(stored));
    const Revision revision = stored.revision;
    changes_.emplace_hint(changes_.end(), revision, std::move(stored));
}

void RetainedChanges::trim(Step& step) {
    for (int i = 0; i < changes_expired_per_command && !changes_.empty(); ++i) {
        const StoredChange& oldest = changes_.begin()->second;
        if (oldest.change->at + limits_.retained_history_ms > step.time) break;
        discard(step, oldest.revision);
    }
    while (share_.weight() > limits_.retained_history_bytes) discard_from_heaviest(step);
    if (step.spares_room && share_.weight() > limits_.retained_history_bytes / 4)
        discard_from_heaviest(step);
}

bool RetainedChanges::discard_if(Step& step, const std::function<bool(const Change&)>& matches) {
    std::vector<Revision> revisions;
    for (const auto& [revision, stored] : changes_) {
        if (matches(*stored.change)) revisions.push_back(revision);
    }
    for (const Revision revision : revisions) discard(step, revision);
    return !revisions.empty();
}

Ptr<Change> RetainedChanges::take(Step& step, Revision revision) {
    const auto at = changes_.find(revision);
    step.rows.erase(history_row(revision), at->second.measure);
    Ptr<Change> change = std::move(at->second.change);
    changes_.erase(at);
    return change;
}

void RetainedChanges::discard(Step& step, Revision revision) {
    // The at() of Abseil would add a shared library that the container image does not have.
    share_.remove(item_of(changes_.find(revision)->second));
    const Ptr<Change> change = take(step, revision);
    for (const Event& event : change->events)
        gaps_.record(step, exact_pattern(subject_of(event.body)), revision);
}

// One gap in each category covers the names with the heavy prefix. A revision may have changed
// other names, too. Each of those gets a gap of its own, so that its neighbours are not affected.
void RetainedChanges::discard_from_heaviest(Step& step) {
    const auto [prefix, items] = share_.victims();
    share_.remove_together(items);

    std::map<std::uint8_t, GapSummary> summaries;
    for (const FairShare::Item& item : items) {
        const Ptr<Change> change = take(step, item.age);
        for (const Event& event : change->events) {
            const Subject subject = subject_of(event.body);
            if (subject.name.starts_with(prefix)) {
                summaries[FairShare::category_of(subject)].add(exact_pattern(subject),
                                                               change->revision);
            } else {
                gaps_.record(step, exact_pattern(subject), change->revision);
            }
        }
    }
    for (const auto& [category, summary] : summaries) gaps_.record(step, summary);
}

std::optional<Revision> RetainedChanges::floor(const Subject& subject, bool is_prefix) const {
    if (!gaps_.has_started()) return std::nullopt;
    return gaps_.floor(subject, is_prefix);
}

std::vector<Ptr<Change>> RetainedChanges::since(Revision revision, std::size_t limit) const {
    std::vector<Ptr<Change>> found;
    for (auto at = changes_.upper_bound(revision); at != changes_.end() && found.size() < limit;
         ++at)
        found.push_back(at->second.change);
    return found;
}

void RetainedChanges::append_before(Revision revision, std::size_t limit,
                                    std::vector<Ptr<Change>>& found) const {
    auto at = changes_.lower_bound(revision);
    while (at != changes_.begin() && found.size() < limit) found.push_back((--at)->second.change);
}

void RetainedChanges::append_rows(std::vector<Row>& rows) const {
    for (const auto& [revision, stored] : changes_)
        rows.emplace_back(history_row(revision), stored.change);
}

void RetainedChanges::erase_rows(Step& step) const {
    for (const auto& [revision, stored] : changes_)
        step.rows.erase(history_row(revision), stored.measure);
}

void RetainedChanges::check_invariants(Revision recent_floor) const {
    std::uint64_t weight = 0;
    for (const auto& [revision, stored] : changes_) weight += item_of(stored).weight;
    invariant(weight == share_.weight() && weight <= limits_.retained_history_bytes,
              "the retained changes are counted and bounded");
    invariant(changes_.empty() || (gaps_.has_started() && changes_.rbegin()->first <= recent_floor),
              "the retained changes precede the recent ones");
}

}  // namespace gavel::statemachine::legacy
