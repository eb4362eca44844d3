#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <utility>

#include "core/sluice.h"
#include "statemachine/machine.h"

namespace gavel::core {

// Lets the waits for crowded locks go a few at a time, as the Sluice does with other heavy
// commands. Their order decides who gets a lock, so each lock has a line in which nobody overtakes.
// The lines take turns.
class LockLine {
public:
    struct Limits {
        std::uint64_t under_way = 1U << 20U;  // Of weights (core/weight.h), from all lines.
        std::size_t waiting = 8'192;          // Acquires in one line.
    };
    struct Line {
        std::string lock{};
        bool asks_again{};  // It holds the lock or has a place, and need not wait for newcomers.

        bool operator<(const Line& other) const {
            return std::tie(lock, asks_again) < std::tie(other.lock, other.asks_again);
        }
    };

    explicit LockLine(Limits limits) : limits_(limits) {}

    // None: it passes by. A release lines up only behind a wait of its own session.
    std::optional<Line> line_for(const statemachine::Command& command,
                                 const statemachine::Machine& state) const;

    // These four are as those of the Sluice. A release is never refused.
    Sluice::Refused hold(const Line& line, std::uint64_t weight, Sluice::Held held);
    std::optional<Sluice::Held> let_go(paxos::Tick now);
    void on_done(std::uint64_t ticket);
    Sluice::Refused expire(paxos::Tick now, bool all);

private:
    struct Waiting {
        std::uint64_t weight{};
        Sluice::Held held{};
    };
    struct Asked {
        Line line{};
        std::size_t times{};
    };

    void forget(const Line& line, const Sluice::Held& held);

    Limits limits_;
    std::map<Line, std::deque<Waiting>> lines_;  // None is empty.
    Line served_last_{};
    std::map<std::pair<statemachine::SessionId, std::string>, Asked>
        asked_;                               // By session and lock.
    std::map<std::string, Asked> elsewhere_;  // Locks that are asked for in the line of another.
    std::map<std::uint64_t, std::uint64_t> under_way_;  // Weights, by ticket.
    std::uint64_t weight_ = 0;                          // Their sum.
};

}  // namespace gavel::core
