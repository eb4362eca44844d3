#pragma once

#include <cstddef>
#include <cstdint>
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
class AbandonedWaits {
public:
    // A waiter's row was written, or is gone.
    void track(const statemachine::Ptr<statemachine::Waiter>& waiter);
    // A request for the place is open now. A repeat writes no row, and may be gone by the next
    // look.
    void on_request(statemachine::Revision place);
    void forget(statemachine::Revision place) { places_.erase(place); }

    // An acquire that waits has arrived at this member. It may be a retry for any place, and only
    // its execution shows for which. Until then, the time after its arrival counts as no absence.
    void on_arrived(std::uint64_t ticket, paxos::Tick now) { unexecuted_.emplace(ticket, now); }
    // Both do nothing for another ticket. After a drop the place stays unknown, so all absences
    // start again.
    void on_resolved(std::uint64_t ticket) { unexecuted_.erase(ticket); }
    void on_dropped(std::uint64_t ticket, paxos::Tick now);

    // Since when nobody has asked for that place. None: somebody does, or this member cannot tell.
    using Unasked = std::function<std::optional<paxos::Tick>(const statemachine::Waiter&)>;
    // Each comes again after a second, for the command may be lost.
    std::vector<statemachine::LeaveQueue> due(paxos::Tick now, const Unasked& unasked);
    bool empty() const { return places_.empty(); }

private:
    struct Place {
        statemachine::Ptr<statemachine::Waiter> waiter{};
        std::optional<paxos::Tick> unasked_since{};
        paxos::Tick quiet_until{};
    };
    std::map<statemachine::Revision, Place> places_;
    std::map<std::uint64_t, paxos::Tick> unexecuted_;  // Arrival times, by ticket.
    paxos::Tick looked_at_{};
    paxos::Tick looking_since_{};  // Since then this member has neither paused nor dropped a wait.
};

}  // namespace gavel::core
