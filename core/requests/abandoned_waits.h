#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "paxos/types.h"
#include "statemachine/commands.h"
#include "statemachine/state.h"

namespace gavel::core {

// Finds the waiters that must leave their lock's queue because no request for them is open
// (AcquireLock::leave_after). Every member tracks all of them. Owned by LockWaits and used only on
// the core thread.
class AbandonedWaits {
public:
    // Records that a waiter's row was written.
    void track(const statemachine::Ptr<statemachine::Waiter>& waiter);
    // Records that a request for the place is open. A retry writes no row, and may end before the
    // next check.
    void on_request(statemachine::Revision place);
    void forget(statemachine::Revision place) { places_.erase(place); }

    // Records that a waiting acquire has arrived at this member. It may be a retry for any place,
    // and only its execution shows for which. Until then, the time after its arrival does not count
    // as an absence.
    void on_arrived(std::uint64_t ticket, paxos::Tick now) { unexecuted_.emplace(ticket, now); }
    // Both ignore an unknown ticket. The place of a dropped acquire remains unknown, so a drop
    // restarts the timers of all absences.
    void on_resolved(std::uint64_t ticket) { unexecuted_.erase(ticket); }
    void on_dropped(std::uint64_t ticket, paxos::Tick now);

    // Returns since when no request for the waiter has been open. Returns none if one is open, or
    // if this member does not know.
    using AbsentSince = std::function<std::optional<paxos::Tick>(const statemachine::Waiter&)>;
    // Returns the commands to submit. Each is repeated after a second, because it may be lost.
    std::vector<statemachine::LeaveQueue> due(paxos::Tick now, const AbsentSince& absent_since);
    bool empty() const { return places_.empty(); }

private:
    struct Place {
        statemachine::Ptr<statemachine::Waiter> waiter{};
        std::optional<paxos::Tick> absent_since{};
        paxos::Tick retry_at{};
    };
    std::map<statemachine::Revision, Place> places_;
    std::map<std::uint64_t, paxos::Tick> unexecuted_;  // Maps tickets to arrival times.
    paxos::Tick checked_at_{};
    paxos::Tick observing_since_{};  // This member has neither paused nor dropped a wait since.
};

}  // namespace gavel::core
