#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/sluice.h"

namespace gavel::core {

// Lets the waits for crowded locks go a few at a time, as the Sluice does with other heavy
// commands. Their order decides who gets a lock, so none overtakes another. Whatever else names a
// lock for which something waits here lines up behind it.
class LockLine {
public:
    struct Limits {  // Of weights (core/weight.h).
        std::uint64_t under_way = 1U << 20U;
        std::size_t waiting = 8'192;  // Commands.
    };

    explicit LockLine(Limits limits) : limits_(limits) {}

    bool is_for(const statemachine::Command& command, bool is_heavy) const;
    bool is_full() const { return waiting_.size() >= limits_.waiting; }

    // These four are as those of the Sluice.
    void hold(std::uint64_t weight, Sluice::Held held);
    std::optional<Sluice::Held> let_go(paxos::Tick now);
    void on_done(std::uint64_t ticket);
    Sluice::Refused expire(paxos::Tick now, bool all);

private:
    struct Waiting {
        std::uint64_t weight{};
        Sluice::Held held{};
    };

    void forget_locks_of(const Sluice::Held& held);

    Limits limits_;
    std::deque<Waiting> waiting_;
    std::map<std::string, std::size_t> named_;          // By how many of these.
    std::map<std::uint64_t, std::uint64_t> under_way_;  // Weights, by ticket.
    std::uint64_t weight_ = 0;                          // Their sum.
};

}  // namespace gavel::core
