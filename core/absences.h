#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "paxos/types.h"
#include "statemachine/commands.h"
#include "statemachine/state.h"

namespace gavel::core {

// The places in queues that are to go when no request for them is open (AcquireLock::leave_after).
// Pure; every member has all of them.
class Absences {
public:
    // A waiter's row was written, or is gone.
    void note(const statemachine::Ptr<statemachine::Waiter>& waiter);
    void forget(statemachine::Revision place) { places_.erase(place); }

    // Since when nobody has asked for that place. None: somebody does, or this member cannot tell.
    using Unasked = std::function<std::optional<paxos::Tick>(const statemachine::Waiter&)>;
    // Each comes again after a second, for the command may be lost.
    std::vector<statemachine::LeaveQueue> due(paxos::Tick now, const Unasked& unasked);

private:
    struct Place {
        statemachine::Ptr<statemachine::Waiter> waiter{};
        std::optional<paxos::Tick> unasked_since{};
        paxos::Tick quiet_until{};
    };
    std::map<statemachine::Revision, Place> places_;
    paxos::Tick looked_at_{};
};

}  // namespace gavel::core
