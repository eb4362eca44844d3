#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/context.h"
#include "core/membership/peer_health.h"
#include "core/requests/abandoned_waits.h"
#include "core/requests/expiry.h"
#include "core/requests/lock_admission_queue.h"
#include "core/turn.h"

namespace gavel::core {

// What the commands that may wait for locks have in common.
struct Acquire {
    statemachine::SessionId session{};
    const std::string* lock{};  // Several locks are granted together, so the first names them all.
    statemachine::DurationMs wait{};
};
std::optional<Acquire> acquire_of(const statemachine::Command& command);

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
    };

    LockWaits(const Context& context, const PeerHealth& peers, Turn& turn);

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
        std::vector<Wait> waits{};
    };

    void on_queued(const statemachine::Ptr<statemachine::Waiter>& waiter,
                   const statemachine::Outcome& outcome);
    void on_ended(statemachine::Revision place, const statemachine::Command& command,
                  const statemachine::Outcome& outcome);
    statemachine::Outcome outcome_of(const Wait& wait, statemachine::SessionId session,
                                     const std::string& lock,
                                     const statemachine::LockHeld* refusal) const;
    statemachine::LockHeld held_by_others(const std::string& lock) const;
    void respond(const Wait& wait, statemachine::Outcome outcome, bool repeated = false);

    const Context& context_;
    const PeerHealth& peers_;
    Turn& turn_;
    LockAdmissionQueue admission_;
    AbandonedWaits abandoned_;
    std::map<statemachine::Revision, Place> places_;
    std::size_t size_ = 0;
};

}  // namespace gavel::core
