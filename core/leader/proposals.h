#pragma once

#include <boost/unordered/unordered_flat_set.hpp>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>

#include "base/bytes.h"
#include "core/context.h"
#include "core/leader/cluster_clock.h"

namespace gavel::core {

// Queues commands at the leader until the Paxos window has a slot for them, puts those that
// have collected into one slot, and stamps them with the leader's time. Owned by Core and used only
// on its thread.
class Proposals {
public:
    Proposals(const Context& context, ClusterClock& clock) : context_(context), clock_(clock) {}

    // Returns false if this member does not lead or the queue is full. The origin of the command
    // then sends it again, or gives up at its deadline.
    bool add(statemachine::RequestId request, Bytes entry, std::uint64_t weight);
    void add_forwarded(paxos::MemberId from, Bytes entry);
    // Returns how much of a batch a command with this cost (statemachine/rules/rules.h) takes.
    std::uint64_t weight_of(const statemachine::Command& command, std::uint64_t cost) const;

    // Queues a command of the leader itself. No client waits for it, and it is not repeated if it
    // is lost, because the next leader has its own timers. Check own_capacity() first: such
    // commands have a bounded reserve that clients cannot fill.
    void add_own(statemachine::Command command);
    std::size_t own_capacity() const;
    // Queues an empty command of the leader that is marked with `spares_room`.
    void add_shedding();
    // Such a command is queued or proposed, and has not been executed.
    bool is_shedding() const;

    // Returns the next value to propose, if one may be proposed now.
    std::optional<paxos::Value> take_next(bool spares_room);
    // Returns the LeaderStart of the current term, which bypasses the queue.
    paxos::Value leader_start() const;

    void on_executed(const statemachine::RequestId& request) { taken_.erase(request); }
    // The origins of the dropped commands send them again to the next leader.
    void clear();
    // Later commands are stamped with this time until a tick passes it.
    void set_time(paxos::Tick now) { now_ = now; }
    void bound_open_bytes(std::size_t bytes) { open_bytes_max_ = bytes; }

    bool empty() const { return queue_.empty(); }
    std::size_t size() const { return queue_.size(); }
    std::uint64_t proposed() const { return proposed_; }
    void check_invariants() const;

private:
    struct Queued {
        Bytes entry{};
        std::uint64_t weight{};
        bool sheds_history{};
    };
    struct RequestHash {
        std::size_t operator()(const statemachine::RequestId& request) const {
            return request.number + (std::uint64_t{request.member} << 48U);
        }
    };

    bool may_open_more();
    std::size_t next_batch_size() const;
    bool lacks_latest_date() const;
    statemachine::TimeMs stamp() const;
    std::optional<statemachine::Reading> reading() const;

    const Context& context_;
    ClusterClock& clock_;
    paxos::Tick now_{};
    std::deque<Queued> queue_;
    std::size_t queue_bytes_ = 0;
    // These are queued or proposed, but not executed.
    boost::unordered_flat_set<statemachine::RequestId, RequestHash> taken_;
    std::deque<std::size_t> open_sizes_;  // The latest proposals, one for each open slot.
    std::size_t queued_sheddings_ = 0;
    Slot last_shedding_{};
    std::size_t open_bytes_ = 0;
    std::size_t open_bytes_max_ = SIZE_MAX;
    std::uint64_t proposed_ = 0;
};

}  // namespace gavel::core
