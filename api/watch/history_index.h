#pragma once

#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "api/watch/watch_filter.h"
#include "statemachine/machine.h"

namespace gavel::api {

// Which names changed in which stretch of the history, so that a watcher who resumes skips what
// holds nothing for it. Watchers make it as they need it: it costs a write nothing. Used by
// queries, so on the core thread only.
class HistoryIndex {
public:
    // `filter` wants nothing above `after` and up to the revision that this gives.
    statemachine::Revision skip(const statemachine::Machine& state, const WatchFilter& filter,
                                statemachine::Revision after);

private:
    struct Stretch {
        statemachine::Revision through{};  // It begins behind the one before.
        std::vector<std::pair<Subject::Kind, std::string>> subjects{};  // Sorted.

        bool concerns(const WatchFilter& filter) const;
    };

    void grow(const statemachine::Machine& state);

    std::deque<Stretch> stretches_;  // The first one begins at the history's floor, or before it.
};

}  // namespace gavel::api
