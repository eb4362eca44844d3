#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>
#include <functional>
#include <string>
#include <string_view>

#include "statemachine/types.h"

namespace gavel::statemachine {

// The latest changes of holds, queues and delays, for those who show locks to people: no event
// tells of the latter two. No part of the state, and empty after a load.
class Touches {
public:
    using Meant = std::function<bool(std::string_view lock, SessionId session)>;

    // `session` 0: none.
    void note(Revision revision, const std::string& lock, SessionId session) {
        if (latest_.size() == kept) {
            forgotten_ = latest_.front().revision;
            latest_.pop_front();
        }
        latest_.push_back({revision, lock, session});
    }

    // True also where that is not known any more.
    bool any_since(Revision since, const Meant& is_meant) const {
        const auto first = std::ranges::upper_bound(latest_, since, {}, &Touch::revision);
        return since < forgotten_ || std::any_of(first, latest_.end(), [&](const Touch& touch) {
                   return is_meant(touch.lock, touch.session);
               });
    }

private:
    static constexpr std::size_t kept = 4'096;
    struct Touch {
        Revision revision{};
        std::string lock{};
        SessionId session{};
    };
    std::deque<Touch> latest_;
    Revision forgotten_{};
};

}  // namespace gavel::statemachine
