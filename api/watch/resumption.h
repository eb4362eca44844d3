#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/watch/watch_filter.h"
#include "statemachine/machine.h"

// These classes keep watches that resume from delaying other requests.
namespace gavel::api {

// Records which names changed in each segment of the history, so that a resuming watch can skip
// irrelevant segments. Watches build it on demand, so it adds no cost to writes. The WatchHub owns
// it, but only queries use it, on the core thread.
class HistoryIndex {
public:
    // Returns a revision such that `filter` matches nothing above `after` and up to that revision.
    // It never skips a discarded change that the filter may have matched.
    statemachine::Revision skip(const statemachine::Machine& state, const core::WatchFilter& filter,
                                statemachine::Revision after);

private:
    struct Segment {
        statemachine::Revision through{};  // The segment starts after the previous one.
        std::vector<std::pair<core::Subject::Kind, std::string>> subjects{};  // These are sorted.

        bool matches(const core::WatchFilter& filter) const;
    };

    void restart(bool covers_retained);
    void extend(const statemachine::Machine& state);

    std::deque<Segment> segments_;  // The first segment starts at or before the history floor.
    // The segments also cover the retained changes below the floor. Those are discarded in no
    // order, so outdated segments stay until they weigh so much that the index is built again.
    bool covers_retained_ = false;
    std::uint64_t weight_ = 0;
};

class Call;

// Starts the watches of one HTTP thread in batches. Thousands resume together after an outage, and
// each reads the history, so a write must not queue behind all of them. The next batch starts once
// the core has responded to a read that was sent after the previous batch. The WatchHub owns it.
class WatchStartLimiter {
public:
    static constexpr std::size_t batch = 128;

    // Runs `start` now or in a later batch, unless the client has disconnected. `start` must only
    // send a query to the core.
    void schedule(std::shared_ptr<Call> call, std::function<void()> start);

private:
    struct Waiting {
        std::shared_ptr<Call> call{};
        std::function<void()> start{};
    };

    void next_batch();
    void start_waiting();

    std::deque<Waiting> waiting_;
    std::size_t started_ = 0;   // This counts the watches of the current batch.
    std::size_t arrivals_ = 0;  // This counts the arrivals since the current batch began.
    bool awaits_core_ = false;
};

}  // namespace gavel::api
