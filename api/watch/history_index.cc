#include "api/watch/history_index.h"

#include <algorithm>

namespace gavel::api {
namespace {

constexpr std::size_t stretch_events = 256;
constexpr std::size_t indexed_at_once = 4'096;   // Events.
constexpr std::size_t searches_at_once = 1'024;  // For one name in one stretch.

}  // namespace

bool HistoryIndex::Stretch::concerns(const WatchFilter& filter) const {
    const auto has = [this](Subject::Kind kind, const std::vector<std::string>& names, bool whole) {
        return std::ranges::any_of(names, [&](const std::string& name) {
            using Viewed = std::pair<Subject::Kind, std::string_view>;
            const auto at =
                std::ranges::lower_bound(subjects, Viewed(kind, name), {},
                                         [](const auto& subject) { return Viewed(subject); });
            return at != subjects.end() && at->first == kind &&
                   (whole ? at->second == name : at->second.starts_with(name));
        });
    };
    return has(Subject::Kind::key, filter.keys, true) ||
           has(Subject::Kind::key, filter.prefixes, false) ||
           has(Subject::Kind::lock, filter.locks, false) ||
           has(Subject::Kind::lock, filter.lock_names, true) ||
           (filter.members && has(Subject::Kind::member, {""}, false));
}

void HistoryIndex::grow(const statemachine::Machine& state) {
    const auto floor = state.globals().history_floor;
    while (!stretches_.empty() && stretches_.front().through <= floor) stretches_.pop_front();
    for (std::size_t indexed = 0; indexed < indexed_at_once;) {
        const auto changes =
            state.history(stretches_.empty() ? floor : stretches_.back().through, stretch_events);
        if (changes.size() < stretch_events) return;
        Stretch& stretch = stretches_.emplace_back();
        auto& subjects = stretch.subjects;
        for (const auto& change : changes) {
            if (subjects.size() >= stretch_events) break;
            stretch.through = change->revision;
            for (const auto& event : change->events) {
                const auto [kind, name] = subject_of(event.body);
                subjects.emplace_back(kind, name);
            }
        }
        indexed += subjects.size();
        std::ranges::sort(subjects);
    }
}

statemachine::Revision HistoryIndex::skip(const statemachine::Machine& state,
                                          const WatchFilter& filter, statemachine::Revision after) {
    if (after < state.globals().history_floor || after + stretch_events > state.applied())
        return after;
    grow(state);
    std::size_t searches = 0;
    for (const Stretch& stretch : stretches_) {
        if (stretch.through <= after) continue;
        searches += filter.names();
        if (searches > searches_at_once || stretch.concerns(filter)) break;
        after = stretch.through;
    }
    return after;
}

}  // namespace gavel::api
