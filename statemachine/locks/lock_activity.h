#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>
#include <functional>
#include <string>
#include <string_view>

#include "statemachine/types.h"

namespace gavel::statemachine {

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
               std::any_of(first, changes_.end(), [&](const LockChange& change) {
                   return matches(change.lock, change.session);
               });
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
