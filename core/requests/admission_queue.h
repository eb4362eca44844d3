#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "base/fair_queue.h"
#include "core/request_types.h"
#include "paxos/types.h"
#include "statemachine/machine.h"

namespace gavel::core {

// Admits the expensive commands of this member's clients a few at a time, so that a cheap command
// never queues behind many of them in a socket, on a disk or before execution. A command that waits
// here has no sequence number and was not sent, so it can still be rejected with "nothing was
// done". Owned by ClientRequests and used only on the core thread.
class AdmissionQueue {
public:
    struct Limits {                           // All limits are costs (statemachine/rules/rules.h).
        std::uint64_t expensive = 8U << 10U;  // Cheaper commands bypass the queue.
        // This is four times as large while no cheap commands run.
        std::uint64_t in_flight = 1U << 20U;
        std::uint64_t waiting = 64U << 20U;
    };
    struct Held {
        std::uint64_t ticket{};
        Submission submission{};
        paxos::Tick since{};
        std::uint64_t cost{};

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

// Admits the waits for contended locks a few at a time, as AdmissionQueue does for other expensive
// commands. Their order decides who gets a lock, so a command joins a lane for each lock that it
// names, and is admitted when it is first in all of them. The lanes are served round robin. Owned
// by LockWaits and used only on the core thread.
class LockAdmissionQueue {
public:
    struct Limits {
        // This limits the cost (statemachine/rules/rules.h) of all lanes together.
        std::uint64_t in_flight = 1U << 20U;
        std::size_t waiting = 16'384;  // This limits the acquires in one lane.
    };
    struct Lane {
        std::string lock{};
        // Sessions that hold the lock or have a place need not wait behind new ones.
        bool has_claim{};

        bool operator<(const Lane& other) const {
            return std::tie(lock, has_claim) < std::tie(other.lock, other.has_claim);
        }
    };
    using Lanes = std::vector<Lane>;  // The first lane is the reason why the command is queued.

    explicit LockAdmissionQueue(Limits limits) : limits_(limits) {}

    // Returns no lanes if the command bypasses the queue. A release is queued only behind a command
    // of its own session.
    Lanes lanes_for(const statemachine::Command& command, const statemachine::Machine& state) const;

    // Records a command that bypasses the queue. Until on_done(), a wait counts towards the
    // contention of its locks, because the state shows a burst only after all of it has passed.
    void record_bypass(std::uint64_t ticket, const statemachine::Command& command);

    // These four work like those of AdmissionQueue, but a release is never rejected.
    AdmissionQueue::Refused hold(Lanes lanes, std::uint64_t cost, AdmissionQueue::Held held);
    std::optional<AdmissionQueue::Held> admit_next(paxos::Tick now);
    void on_done(std::uint64_t ticket);
    AdmissionQueue::Refused expire(paxos::Tick now, bool all);

private:
    using Number = std::uint64_t;  // Commands are numbered in the order of arrival.
    struct Waiting {
        std::uint64_t cost{};
        AdmissionQueue::Held held{};
        statemachine::SessionId session{};
        Lanes lanes{};
        std::size_t blocked_lanes{};  // Counts the lanes in which it is not first.
    };
    struct LaneState {
        std::set<Number> numbers{};
        // The others are queued because of another lock that they name.
        std::size_t primary_count{};
    };
    struct SessionLane {
        Lane lane{};
        std::size_t commands{};
    };
    // Counts the bypassing waits of each lock.
    using BypassCounts = std::map<std::string, std::size_t>;

    std::size_t bypassing_waits(const std::string& lock) const;
    void make_ready(Number number);
    std::optional<Number> select_next();
    Waiting take(Number number);

    Limits limits_;
    Number last_number_ = 0;
    std::map<Number, Waiting> waiting_;
    std::map<Lane, LaneState> lanes_;  // No lane is empty.
    // These commands are first in all their lanes. The key is the lane for which they were queued;
    // those without a cost are kept apart.
    std::map<Lane, Number> ready_;
    std::set<Number> ready_without_cost_;
    Lane served_last_{};
    // A session's commands for one lock share a lane, so they keep their order.
    std::map<std::pair<statemachine::SessionId, std::string>, SessionLane> session_lanes_;
    std::map<std::uint64_t, std::uint64_t> in_flight_;  // Maps tickets to costs.
    std::uint64_t cost_ = 0;                            // This is the sum of those costs.
    BypassCounts bypass_counts_;
    std::multimap<std::uint64_t, BypassCounts::iterator> bypassing_;  // The key is the ticket.
};

}  // namespace gavel::core
