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
    // A request for the place is open now. A repeat writes no row, and may be gone by the next
    // look.
    void note_request(statemachine::Revision place);
    void forget(statemachine::Revision place) { places_.erase(place); }

    // Since when nobody has asked for that place. None: somebody does, or this member cannot tell.
    using Unasked = std::function<std::optional<paxos::Tick>(const statemachine::Waiter&)>;
    // Each comes again after a second, for the command may be lost.
    // `executed_until`: a request that came later may be a repeat, which is not known as one yet.
    std::vector<statemachine::LeaveQueue> due(paxos::Tick now, paxos::Tick executed_until,
                                              const Unasked& unasked);
    bool empty() const { return places_.empty(); }

private:
    struct Place {
        statemachine::Ptr<statemachine::Waiter> waiter{};
        std::optional<paxos::Tick> unasked_since{};
        paxos::Tick quiet_until{};
    };
    std::map<statemachine::Revision, Place> places_;
    paxos::Tick looked_at_{};
    paxos::Tick looking_since_{};  // Without a pause, in which this member would have heard nobody.
};

}  // namespace gavel::core
