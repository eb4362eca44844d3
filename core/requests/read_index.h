#pragma once

#include <cstdint>
#include <map>

#include "core/context.h"
#include "core/request_types.h"
#include "core/turn.h"

namespace gavel::core {

// Holds the reads of this member's clients until they may be served. A linearizable read first gets
// an index from a leader that a majority has confirmed, and then waits until that slot is applied
// here. Owned by Core and used only on its thread.
class ReadIndex {
public:
    // `replica` is that of the context. This class gives it only inputs that have no effects.
    ReadIndex(const Context& context, paxos::Replica& replica, Turn& turn)
        : context_(context), replica_(replica), turn_(turn) {}

    void add(std::uint64_t ticket, const ReadOptions& options);
    void on_confirmed(const paxos::ReadConfirmed& confirmed);
    void on_new_leader();
    void serve_ready();
    void expire(const Expiry& expiry);

    // Asks the replica for a confirmation, and returns the ID under which that will arrive.
    std::uint64_t request_confirmation();
    void cancel_confirmation(std::uint64_t id);

    std::uint64_t served() const { return served_; }

private:
    struct Read {
        std::uint64_t ticket{};
        statemachine::Revision min_revision{};
        paxos::Tick received_at{};
        paxos::Tick deadline{};
    };

    void serve(const Read& read);
    void fail(std::uint64_t ticket, Failure failure);

    const Context& context_;
    paxos::Replica& replica_;
    Turn& turn_;
    std::uint64_t last_id_ = 0;
    // A read passes through these three in order. A stale read skips the first two.
    std::map<std::uint64_t, Read> unconfirmed_;  // By the ID of the confirmation.
    std::multimap<Slot, Read> awaiting_slot_;
    std::multimap<statemachine::Revision, Read> awaiting_revision_;
    std::uint64_t served_ = 0;
};

}  // namespace gavel::core
