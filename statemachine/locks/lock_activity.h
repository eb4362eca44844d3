#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>
#include <functional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "statemachine/state.h"
#include "statemachine/types.h"

namespace gavel::statemachine {

// A session took a place in a lock's queue, or asked for its place again.
struct WaitQueued {
    Ptr<Waiter> waiter{};
};
// A place left a lock's queue, because the lock was granted, the wait was given up, or the session
// ended. Machine::holder() shows whether it was a grant.
struct WaitEnded {
    Revision place{};
};
// These events are for the member that executes a command. They are neither stored nor hashed.
using WaitEvent = std::variant<WaitQueued, WaitEnded>;

// Replaces `events` with those of the command that changed these rows. They are ordered by place,
// and a wait for several locks has one for each lock.
void collect_wait_events(const std::vector<Row>& changed, std::vector<WaitEvent>& events);

// Records which locks recently had a change of holders, queue or lock-delay. The notification
// stream needs it because the last two create no events. Locks owns it. It is not part of the
// replicated state, and is empty after a load.
class LockActivity {
public:
    using Filter = std::function<bool(std::string_view lock, SessionId session)>;

    // `session` is 0 if the change concerns no session.
    void record(Revision revision, const std::string& lock, SessionId session) {
        if (changes_.size() == capacity) {
            dropped_through_ = changes_.front().revision;
            changes_.pop_front();
        }
        changes_.push_back({revision, lock, session});
    }

    // Also returns true if the changes after `since` are no longer all recorded.
    bool any_since(Revision since, const Filter& matches) const {
        const auto first = std::ranges::upper_bound(changes_, since, {}, &LockChange::revision);
        return since < dropped_through_ ||
               std::any_of(
                   first, changes_.end(),
                   [&](const LockChange& change) { return matches(change.lock, change.session); });
    }

private:
    static constexpr std::size_t capacity = 4'096;
    struct LockChange {
        Revision revision{};
        std::string lock{};
        SessionId session{};
    };
    std::deque<LockChange> changes_;
    Revision dropped_through_{};
};

}  // namespace gavel::statemachine
