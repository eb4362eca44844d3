#include "api/watch/selections.h"

#include <algorithm>
#include <utility>

namespace gavel::api {
namespace {

constexpr std::size_t bytes_beyond_twice_the_batch = 4U << 20U;
constexpr std::size_t little_bytes = 1'024;  // Cost no more than their system call.
constexpr std::size_t bytes_to_unite_an_event = 8;

}  // namespace

void Selections::add(const statemachine::Event& event) {
    events_.push_back(&event);
    last_bytes_ = bytes_of(event);
    batch_bytes_ += last_bytes_;
}

Selections::List Selections::open_list() {
    lists_.emplace_back();
    return lists_.size() - 1;
}

void Selections::note_last(List list) {
    lists_[list].events.push_back(events_.size() - 1);
    lists_[list].bytes += last_bytes_;
}

const Matched* Selections::unite(const std::vector<List>& lists, core::HistoryId history) {
    if (const auto known = by_lists_.find(lists); known != by_lists_.end()) return known->second;
    std::size_t bytes = 0;
    for (const List list : lists) bytes += lists_[list].bytes;
    const bool is_spent = spent_bytes_ > 2 * batch_bytes_ + bytes_beyond_twice_the_batch;
    if (is_spent && bytes > little_bytes) return nullptr;

    std::vector<std::size_t> places;
    for (const List list : lists)
        places.insert(places.end(), lists_[list].events.begin(), lists_[list].events.end());
    spent_bytes_ += places.size() * bytes_to_unite_an_event;
    if (lists.size() > 1) std::stable_sort(places.begin(), places.end());
    places.erase(std::unique(places.begin(), places.end()), places.end());
    auto same = by_events_.find(places);
    if (same == by_events_.end()) {
        std::vector<const statemachine::Event*> events;
        events.reserve(places.size());
        for (const std::size_t place : places) events.push_back(events_[place]);
        spent_bytes_ += bytes_of(events);
        same = by_events_.try_emplace(std::move(places), std::move(events), history).first;
    }
    return by_lists_[lists] = &same->second;
}

}  // namespace gavel::api
