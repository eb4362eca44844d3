#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <set>

#include "base/bytes.h"
#include "core/context.h"
#include "core/leader/cluster_clock.h"

namespace gavel::core {

// Queues commands at the leader until the Paxos window has a slot for them, and stamps them with
// the leader's time. Owned by Core and used only on its thread.
class Proposals {
public:
    Proposals(const Context& context, ClusterClock& clock) : context_(context), clock_(clock) {}

    // Returns false if this member does not lead or the queue is full. The origin of the command
    // then sends it again, or gives up at its deadline.
    bool add(statemachine::RequestId request, Bytes entry);
    void add_forwarded(paxos::MemberId from, Bytes entry);

    // Queues a command of the leader itself. No client waits for it, and it is not repeated if it
    // is lost, because the next leader has its own timers. Check own_capacity() first: such
    // commands have a bounded reserve that clients cannot fill.
    void add_own(statemachine::Command command);
    std::size_t own_capacity() const;

    // Returns the next value to propose, if one may be proposed now.
    std::optional<paxos::Value> take_next(bool spares_room);
    // Returns the LeaderStart of the current term, which bypasses the queue.
    paxos::Value leader_start() const;

    void on_executed(const statemachine::RequestId& request) { taken_.erase(request); }
    // The origins of the dropped commands send them again to the next leader.
    void clear();
    void bound_open_bytes(std::size_t bytes) { open_bytes_max_ = bytes; }

    bool empty() const { return queue_.empty(); }
    std::size_t size() const { return queue_.size(); }
    std::uint64_t proposed() const { return proposed_; }
    void check_invariants() const;

private:
    bool may_open_more();
    bool lacks_latest_date() const;
    statemachine::TimeMs stamp() const;
    std::optional<statemachine::Reading> reading() const;

    const Context& context_;
    ClusterClock& clock_;
    std::deque<Bytes> queue_;
    std::size_t queue_bytes_ = 0;
    std::set<statemachine::RequestId> taken_;  // These are queued or proposed, but not executed.
    std::deque<std::size_t> open_sizes_;       // The latest proposals, one for each open slot.
    std::size_t open_bytes_ = 0;
    std::size_t open_bytes_max_ = SIZE_MAX;
    std::uint64_t proposed_ = 0;
};

}  // namespace gavel::core
