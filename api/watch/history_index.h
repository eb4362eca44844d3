#pragma once

#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "core/watch/watch_filter.h"
#include "statemachine/machine.h"

namespace gavel::api {

// Records which names changed in each segment of the history, so that a resuming watch can skip
// irrelevant segments. Watches build it on demand, so it adds no cost to writes. The WatchHub owns
// it, but only queries use it, on the core thread.
class HistoryIndex {
public:
    // Returns a revision such that `filter` matches nothing above `after` and up to that revision.
    statemachine::Revision skip(const statemachine::Machine& state, const core::WatchFilter& filter,
                                statemachine::Revision after);

private:
    struct Segment {
        statemachine::Revision through{};  // The segment starts after the previous one.
        std::vector<std::pair<core::Subject::Kind, std::string>> subjects{};  // These are sorted.

        bool matches(const core::WatchFilter& filter) const;
    };

    void extend(const statemachine::Machine& state);

    std::deque<Segment> segments_;  // The first segment starts at or before the history floor.
};

}  // namespace gavel::api
