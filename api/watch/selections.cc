#include "api/watch/selections.h"

#include <algorithm>
#include <utility>

namespace gavel::api {
namespace {

constexpr std::size_t selection_slack_bytes = 4U << 20U;
// A selection of this size costs no more than the system call that sends it.
constexpr std::size_t small_selection_bytes = 1'024;
constexpr std::size_t union_bytes_per_event = 8;

}  // namespace

void Selections::add(const statemachine::Event& event) {
    events_.push_back(&event);
    last_bytes_ = bytes_of(event);
    batch_bytes_ += last_bytes_;
}

Selections::List Selections::new_list() {
    lists_.emplace_back();
    return lists_.size() - 1;
}

void Selections::append_last_event(List list) {
    lists_[list].events.push_back(events_.size() - 1);
    lists_[list].bytes += last_bytes_;
}

const Matched* Selections::unite(const std::vector<List>& lists, core::HistoryId history) {
    if (const auto known = by_lists_.find(lists); known != by_lists_.end()) return known->second;
    std::size_t bytes = 0;
    for (const List list : lists) bytes += lists_[list].bytes;
    const bool is_spent = spent_bytes_ > 2 * batch_bytes_ + selection_slack_bytes;
    if (is_spent && bytes > small_selection_bytes) return nullptr;

    std::vector<std::size_t> positions;
    for (const List list : lists)
        positions.insert(positions.end(), lists_[list].events.begin(), lists_[list].events.end());
    spent_bytes_ += positions.size() * union_bytes_per_event;
    if (lists.size() > 1) std::stable_sort(positions.begin(), positions.end());
    positions.erase(std::unique(positions.begin(), positions.end()), positions.end());
    auto same = by_events_.find(positions);
    if (same == by_events_.end()) {
        std::vector<const statemachine::Event*> events;
        events.reserve(positions.size());
        for (const std::size_t position : positions) events.push_back(events_[position]);
        spent_bytes_ += bytes_of(events);
        same = by_events_.try_emplace(std::move(positions), std::move(events), history).first;
    }
    return by_lists_[lists] = &same->second;
}

}  // namespace gavel::api
