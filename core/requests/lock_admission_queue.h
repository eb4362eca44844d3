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

// Lets the waits for crowded locks go a few at a time, as the AdmissionQueue does with other heavy
// commands. Their order decides who gets a lock, so a command stands in a line of each lock that it
// names, and goes when it is the first of them all. The lines take turns.
class LockAdmissionQueue {
public:
    struct Limits {
        std::uint64_t under_way = 1U << 20U;  // Of costs (core/requests/cost.h), from all lines.
        std::size_t waiting = 16'384;         // Acquires in one line.
    };
    struct Line {
        std::string lock{};
        bool asks_again{};  // It holds the lock or has a place, and need not wait for newcomers.

        bool operator<(const Line& other) const {
            return std::tie(lock, asks_again) < std::tie(other.lock, other.asks_again);
        }
    };
    using Lines = std::vector<Line>;  // The first is the reason to line up.

    explicit LockAdmissionQueue(Limits limits) : limits_(limits) {}

    // Empty: it passes by. A release lines up only behind a command of its own session.
    Lines lines_for(const statemachine::Command& command, const statemachine::Machine& state) const;

    // It goes without a line. Until on_done() a wait counts among the crowd of its locks, since the
    // state shows a burst only when all of it has passed.
    void pass_by(std::uint64_t ticket, const statemachine::Command& command);

    // These four are as those of the AdmissionQueue. A release is never refused.
    AdmissionQueue::Refused hold(Lines lines, std::uint64_t cost, AdmissionQueue::Held held);
    std::optional<AdmissionQueue::Held> admit_next(paxos::Tick now);
    void on_done(std::uint64_t ticket);
    AdmissionQueue::Refused expire(paxos::Tick now, bool all);

private:
    using Number = std::uint64_t;  // In the order of arrival.
    struct Waiting {
        std::uint64_t cost{};
        AdmissionQueue::Held held{};
        statemachine::SessionId session{};
        Lines lines{};
        std::size_t behind{};  // In so many of them it is not the first.
    };
    struct Standing {
        std::set<Number> numbers{};
        std::size_t for_this_lock{};  // The others only name it beside a crowded one.
    };
    struct Asked {
        Line line{};
        std::size_t times{};
    };
    using Coming = std::map<std::string, std::size_t>;  // Waits that passed by, of each lock.

    std::size_t coming_for(const std::string& lock) const;
    void make_ready(Number number);
    std::optional<Number> next_turn();
    Waiting take(Number number);

    Limits limits_;
    Number last_number_ = 0;
    std::map<Number, Waiting> waiting_;
    std::map<Line, Standing> lines_;  // None is empty.
    // Who is the first of all its lines: by its reason, or apart if it needs no room.
    std::map<Line, Number> ready_;
    std::set<Number> costless_;
    Line served_last_{};
    // A session's commands for one lock share a line, and so keep their order.
    std::map<std::pair<statemachine::SessionId, std::string>, Asked> asked_;
    std::map<std::uint64_t, std::uint64_t> in_flight_;  // Costs, by ticket.
    std::uint64_t cost_ = 0;                            // Their sum.
    Coming coming_;
    std::multimap<std::uint64_t, Coming::iterator> passing_;  // By ticket.
};

}  // namespace gavel::core
