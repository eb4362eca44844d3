#include "statemachine/legacy/watch_history.h"

#include <algorithm>
#include <utility>

#include "base/invariant.h"
#include "statemachine/history/changes.h"

namespace gavel::statemachine::legacy {

void WatchHistory::add(Step& step, Ptr<Change> change) {
    const RowMeasure measure = step.rows.put(history_row(step.revision), change);
    keep(std::move(change), measure);
}

void WatchHistory::trim(Step& step) {
    while (changes_.size() > limits_.history_changes || bytes_ > limits_.history_bytes) {
        forget_oldest(step);
    }
    retained_.trim(step);
}

// Watches promise to miss nothing, so no change can be cut out of the middle of the recent ones.
bool WatchHistory::erase(Step& step, std::string_view key, Revision present) {
    const auto is_old_value = [&](const Event& event) {
        const auto* put = std::get_if<KeyPutEvent>(&event.body);
        return put != nullptr && put->value->key == key && event.revision != present;
    };
    const auto has_old_value = [&](const Change& change) {
        return std::ranges::any_of(change.events, is_old_value);
    };
    const auto latest = std::find_if(changes_.rbegin(), changes_.rend(), [&](const auto& entry) {
        return has_old_value(*entry.change);
    });
    const Revision through = latest != changes_.rend() ? latest->revision : floor_;
    while (floor_ < through) forget_oldest(step);
    return retained_.discard_if(step, has_old_value);
}

void WatchHistory::forget_oldest(Step& step) {
    invariant(!changes_.empty(), "an empty history takes no room");
    StoredChange oldest = std::move(changes_.front());
    changes_.pop_front();
    bytes_ -= oldest.bytes;
    const Revision previous_floor = std::exchange(floor_, oldest.revision);
    if (step.level >= fair_history_level) {
        retained_.add(step, std::move(oldest), previous_floor);
    } else {
        step.rows.erase(history_row(oldest.revision), oldest.measure);
    }
}

void WatchHistory::finish_load(Revision floor) {
    floor_ = floor;
    for (; !changes_.empty() && changes_.front().revision <= floor; changes_.pop_front()) {
        bytes_ -= changes_.front().bytes;
        retained_.load(std::move(changes_.front()));
    }
}

Revision WatchHistory::floor(const Subject& subject, bool is_prefix) const {
    return retained_.floor(subject, is_prefix).value_or(floor_);
}

void WatchHistory::keep(Ptr<Change> change, RowMeasure measure) {
    const Revision revision = change->revision;
    const std::uint64_t bytes = footprint(*change);
    bytes_ += bytes;
    const bool is_newest = changes_.empty() || changes_.back().revision < revision;
    const auto next =
        is_newest ? changes_.end()
                  : std::ranges::upper_bound(changes_, revision, {}, &StoredChange::revision);
    changes_.insert(next, {revision, std::move(change), measure, bytes});
}

std::vector<Ptr<Change>> WatchHistory::since(Revision revision, std::size_t limit) const {
    std::vector<Ptr<Change>> found = retained_.since(revision, limit);
    auto at = std::ranges::upper_bound(changes_, revision, {}, &StoredChange::revision);
    for (; at != changes_.end() && found.size() < limit; ++at) found.push_back(at->change);
    return found;
}

std::vector<Ptr<Change>> WatchHistory::before(Revision revision, std::size_t limit) const {
    std::vector<Ptr<Change>> found;
    auto at = std::ranges::lower_bound(changes_, revision, {}, &StoredChange::revision);
    while (at != changes_.begin() && found.size() < limit) found.push_back((--at)->change);
    retained_.append_before(revision, limit, found);
    return found;
}

void WatchHistory::erase_rows(Step& step) const {
    for (const StoredChange& entry : changes_)
        step.rows.erase(history_row(entry.revision), entry.measure);
    retained_.erase_rows(step);
}

void WatchHistory::append_rows(std::vector<Row>& rows) const {
    for (const StoredChange& entry : changes_)
        rows.push_back({history_row(entry.revision), entry.change});
    retained_.append_rows(rows);
}

void WatchHistory::check_invariants() const {
    invariant(changes_.size() <= limits_.history_changes, "the history keeps to its length");
    invariant(bytes_ <= limits_.history_bytes, "the history keeps to its size");
    invariant(changes_.empty() || changes_.front().revision > floor_,
              "what the history holds is above its floor");
    retained_.check_invariants(floor_);
}

}  // namespace gavel::statemachine::legacy
