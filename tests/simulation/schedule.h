#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "tests/simulation/trace.h"

namespace gavel::simulation {

// What happens when, in virtual time. Events of one instant happen in the order in which they were
// added.
class Schedule {
public:
    using Action = std::function<void()>;

    Time now() const { return now_; }

    void after(Time delay, Action action) {
        if (free_.empty()) {
            free_.push_back(actions_.size());
            actions_.emplace_back();
        }
        actions_[free_.back()] = std::move(action);
        events_.push_back({now_ + delay, ++added_, free_.back()});
        free_.pop_back();
        std::push_heap(events_.begin(), events_.end());
    }

    // The next event, if it is not later than `until`; otherwise it is `until` now, and false.
    bool run_next(Time until) {
        if (events_.empty() || events_.front().when > until) {
            now_ = until;
            return false;
        }
        std::pop_heap(events_.begin(), events_.end());
        const Event event = events_.back();
        events_.pop_back();
        now_ = event.when;
        free_.push_back(event.action);
        std::exchange(actions_[event.action], nullptr)();
        return true;
    }

private:
    struct Event {
        Time when{};
        std::uint64_t order{};
        std::size_t action{};  // Its place. Actions stand apart, since the heap moves events often.

        // The earliest event stands at the top of the heap.
        bool operator<(const Event& other) const {
            return when != other.when ? when > other.when : order > other.order;
        }
    };

    Time now_ = 0;
    std::uint64_t added_ = 0;
    std::vector<Event> events_;
    std::vector<Action> actions_;
    std::vector<std::size_t> free_;  // Places of actions that are done.
};

}  // namespace gavel::simulation
