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

// Lets the heavy commands of a member's own clients go a few at a time, so that a light command
// never finds many ahead of it: in a socket, on a disk or among the chosen. What waits here has no
// number and was sent nowhere, so it can still be refused with "nothing was done".
class AdmissionQueue {
public:
    struct Limits {                           // Of costs (core/requests/cost.h).
        std::uint64_t heavy = 8U << 10U;      // Lighter commands pass by.
        std::uint64_t under_way = 1U << 20U;  // Beside light commands; else four times as much.
        std::uint64_t waiting = 64U << 20U;
    };
    struct Held {
        std::uint64_t ticket{};
        Submission submission{};
        paxos::Tick since{};

        std::chrono::milliseconds waited(paxos::Tick now) const {
            return std::chrono::milliseconds(now - since);
        }
        // It has waited for half of its time, or its asker has gone.
        bool is_over(paxos::Tick now) const {
            return waited(now) >= submission.timeout / 2 ||
                   (submission.asker && submission.asker->expired());
        }
    };
    using Refused = std::vector<std::uint64_t>;  // Tickets.

    explicit AdmissionQueue(Limits limits) : limits_(limits) {}

    bool is_expensive(std::uint64_t cost) const { return cost >= limits_.heavy; }
    // A light command was executed, of whichever member.
    void on_cheap_command(paxos::Tick now);

    // Where too much waits, the newest of the cost that has most are refused.
    Refused hold(std::uint64_t cost, Held held);
    // The next that may go, with what is left of its time. It counts until on_done().
    std::optional<Held> admit_next(paxos::Tick now);
    // Does nothing for a ticket that is not under way.
    void on_done(std::uint64_t ticket, paxos::Tick now);
    void tick(paxos::Tick now);
    // Those that are over; or all.
    Refused expire(paxos::Tick now, bool all);

private:
    struct Admitted {
        std::uint64_t cost{};
        paxos::Tick since{};
        std::uint64_t rest_max{};  // Its client's next command must not be refused for the rest.
    };

    Limits limits_;
    FairQueue<Held> waiting_;
    std::map<std::uint64_t, Admitted> in_flight_;  // By ticket.
    std::vector<Admitted> done_;                   // Only the next tick tells how long they took.
    std::multimap<paxos::Tick, std::uint64_t> resting_;  // Costs that count until then.
    std::uint64_t cost_ = 0;                             // Of these three.
    paxos::Tick has_company_until_{};
    paxos::Tick light_until_{};  // Runs ahead of the clock while many light commands come.
};

}  // namespace gavel::core
