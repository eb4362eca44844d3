#include "api/watch/history_index.h"

#include <algorithm>

namespace gavel::api {
namespace {

constexpr std::size_t events_per_segment = 256;
constexpr std::size_t events_indexed_per_call = 4'096;
constexpr std::size_t searches_per_call = 1'024;  // One search looks up one name in one segment.

}  // namespace

bool HistoryIndex::Segment::matches(const core::WatchFilter& filter) const {
    const auto has = [this](core::Subject::Kind kind, const std::vector<std::string>& names,
                            bool exact) {
        return std::ranges::any_of(names, [&](const std::string& name) {
            using SubjectView = std::pair<core::Subject::Kind, std::string_view>;
            const auto at =
                std::ranges::lower_bound(subjects, SubjectView(kind, name), {},
                                         [](const auto& subject) { return SubjectView(subject); });
            return at != subjects.end() && at->first == kind &&
                   (exact ? at->second == name : at->second.starts_with(name));
        });
    };
    return has(core::Subject::Kind::key, filter.keys, true) ||
           has(core::Subject::Kind::key, filter.prefixes, false) ||
           has(core::Subject::Kind::lock, filter.locks, false) ||
           has(core::Subject::Kind::lock, filter.lock_names, true) ||
           (filter.members && has(core::Subject::Kind::member, {""}, false));
}

void HistoryIndex::extend(const statemachine::Machine& state) {
    const auto floor = state.globals().history_floor;
    while (!segments_.empty() && segments_.front().through <= floor) segments_.pop_front();
    for (std::size_t indexed = 0; indexed < events_indexed_per_call;) {
        const auto changes =
            state.history(segments_.empty() ? floor : segments_.back().through, events_per_segment);
        if (changes.size() < events_per_segment) return;
        Segment& segment = segments_.emplace_back();
        auto& subjects = segment.subjects;
        for (const auto& change : changes) {
            if (subjects.size() >= events_per_segment) break;
            segment.through = change->revision;
            for (const auto& event : change->events) {
                const auto [kind, name] = core::subject_of(event.body);
                subjects.emplace_back(kind, name);
            }
        }
        indexed += subjects.size();
        std::ranges::sort(subjects);
    }
}

statemachine::Revision HistoryIndex::skip(const statemachine::Machine& state,
                                          const core::WatchFilter& filter,
                                          statemachine::Revision after) {
    if (after < state.globals().history_floor || after + events_per_segment > state.applied())
        return after;
    extend(state);
    std::size_t searches = 0;
    for (const Segment& segment : segments_) {
        if (segment.through <= after) continue;
        searches += filter.names();
        if (searches > searches_per_call || segment.matches(filter)) break;
        after = segment.through;
    }
    return after;
}

}  // namespace gavel::api
