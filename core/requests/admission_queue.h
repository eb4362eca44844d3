#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "base/fair_queue.h"
#include "core/request_types.h"
#include "paxos/types.h"

namespace gavel::core {

// Admits the expensive commands of this member's clients a few at a time, so that a cheap command
// never queues behind many of them in a socket, on a disk or before execution. A command that waits
// here has no sequence number and was not sent, so it can still be rejected with "nothing was
// done". Owned by ClientRequests and used only on the core thread.
class AdmissionQueue {
public:
    struct Limits {                           // All limits are costs (core/requests/cost.h).
        std::uint64_t expensive = 8U << 10U;  // Cheaper commands bypass the queue.
        // This is four times as large while no cheap commands run.
        std::uint64_t in_flight = 1U << 20U;
        std::uint64_t waiting = 64U << 20U;
    };
    struct Held {
        std::uint64_t ticket{};
        Submission submission{};
        paxos::Tick since{};

        std::chrono::milliseconds waited(paxos::Tick now) const {
            return std::chrono::milliseconds(now - since);
        }
        // Returns whether it has waited for half of its timeout, or its client has gone.
        bool is_expired(paxos::Tick now) const {
            return waited(now) >= submission.timeout / 2 ||
                   (submission.asker && submission.asker->expired());
        }
    };
    using Refused = std::vector<std::uint64_t>;  // These are tickets.

    explicit AdmissionQueue(Limits limits) : limits_(limits) {}

    bool is_expensive(std::uint64_t cost) const { return cost >= limits_.expensive; }
    // Records that a cheap command of any member was executed.
    void on_cheap_command(paxos::Tick now);

    // If the queue overflows, the newest commands of the cost class that holds the most are
    // rejected.
    Refused hold(std::uint64_t cost, Held held);
    // Returns the next admitted command, with its remaining timeout. Its cost counts until
    // on_done().
    std::optional<Held> admit_next(paxos::Tick now);
    // Ignores a ticket that is not in flight.
    void on_done(std::uint64_t ticket, paxos::Tick now);
    void tick(paxos::Tick now);
    // Removes the expired commands, or all of them.
    Refused expire(paxos::Tick now, bool all);

private:
    struct Admitted {
        std::uint64_t cost{};
        paxos::Tick since{};
        std::uint64_t pause_max{};  // The pause must not make its client's next command expire.
    };

    Limits limits_;
    FairQueue<Held> waiting_;
    std::map<std::uint64_t, Admitted> in_flight_;  // The key is the ticket.
    std::vector<Admitted> done_;                   // Their duration is known only at the next tick.
    std::multimap<paxos::Tick, std::uint64_t> paused_;  // Each cost counts until its pause ends.
    std::uint64_t cost_ = 0;  // This is the sum over the three containers above.
    paxos::Tick cheap_active_until_{};
    paxos::Tick
        cheap_credit_until_{};  // This runs ahead of the clock while cheap commands are frequent.
};

}  // namespace gavel::core
