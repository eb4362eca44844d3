#pragma once

#include <variant>
#include <vector>

#include "statemachine/state.h"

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

}  // namespace gavel::statemachine
