#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "core/requests/admission_queue.h"
#include "statemachine/machine.h"

namespace gavel::core {

// Admits the waits for contended locks a few at a time, as AdmissionQueue does for other expensive
// commands. Their order decides who gets a lock, so a command joins a lane for each lock that it
// names, and is admitted when it is first in all of them. The lanes are served round robin. Owned
// by LockWaits and used only on the core thread.
class LockAdmissionQueue {
public:
    struct Limits {
        // This limits the cost (core/requests/cost.h) of all lanes together.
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
