#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/context.h"
#include "core/membership/peer_health.h"
#include "core/request_types.h"
#include "core/requests/admission_queue.h"
#include "core/turn.h"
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

// Tracks this member's lock requests from their arrival until their grant, timeout or cancellation:
// the queue for contended locks, the clients that wait, and the waits whose clients have gone. The
// queue of each lock is replicated state, and the leader times the waits (LeaseTimers). Owned by
// Core and used only on its thread.
class LockWaits {
public:
    struct Client {
        std::uint64_t ticket{};
        paxos::Tick deadline{};
        std::optional<std::weak_ptr<void>> asker{};  // See Submission.
        bool takes_over{};  // At the deadline, it gets its session and continues the wait in it.
    };

    LockWaits(const Context& context, const PeerHealth& peers, Turn& turn);

    // Turns an acquire with an optional wait into one that does not wait, if the wait could make
    // this member delay or reject the request.
    void drop_wait_under_load(statemachine::Command& command) const;
    // Every command passes here. If it must queue for contended locks, this returns their lanes,
    // and the caller gives it to admission().
    LockAdmissionQueue::Lanes on_arrival(std::uint64_t ticket,
                                         const statemachine::Command& command);
    LockAdmissionQueue& admission() { return admission_; }
    // The request was executed or has failed.
    void on_done(std::uint64_t ticket);
    // The request has failed, and may have been the retry of a wait.
    void on_dropped(std::uint64_t ticket) { abandoned_.on_dropped(ticket, context_.now); }

    // The outcome of the client's acquire is LockQueued. It gets a response when the wait ends.
    void add(Client client, const statemachine::Command& command,
             const statemachine::Applied& applied);
    // Responds to the clients whose waits this command has ended or replaced.
    void on_applied(const statemachine::Command& command, const statemachine::Applied& applied);
    void expire(const Expiry& expiry);
    // Returns the commands that remove the waits for which no client has a request open.
    std::vector<statemachine::LeaveQueue> due_removals();

    std::size_t size() const { return size_; }

private:
    struct Wait {
        Client client{};
        statemachine::Revision attempt{};  // The revision of the client's acquire.
        bool opened_session{};  // The acquire opened the session, and only a grant reveals it.
        statemachine::Ptr<statemachine::Rights> certified{};
    };
    // One place in a lock's queue. It has several waits only if a request was repeated.
    struct Place {
        statemachine::SessionId session{};
        std::string lock{};
        std::optional<statemachine::RunTerms> run{};  // These terms have their label.
        std::vector<Wait> waits{};
    };

    void on_queued(const statemachine::Ptr<statemachine::Waiter>& waiter,
                   const statemachine::Outcome& outcome);
    void on_ended(statemachine::Revision place, const statemachine::Command& command,
                  const statemachine::Outcome& outcome);
    statemachine::Outcome outcome_of(const Wait& wait, const Place& place,
                                     const statemachine::LockHeld* refusal) const;
    statemachine::LockHeld held_by_others(const std::string& lock) const;
    void respond(const Wait& wait, statemachine::Outcome outcome, bool repeated = false);

    const Context& context_;
    const PeerHealth& peers_;
    Turn& turn_;
    LockAdmissionQueue admission_;
    AbandonedWaits abandoned_;
    std::map<statemachine::Revision, Place> places_;
    // The client of each of these places has closed its connection to this member.
    std::set<statemachine::Revision> disconnected_;
    std::size_t size_ = 0;
};

}  // namespace gavel::core
