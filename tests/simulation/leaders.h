#pragma once

#include <cstdint>
#include <map>

#include "core/core.h"
#include "tests/simulation/reached.h"

namespace gavel::simulation {

// Counts what is right and rare among leaders: that two of them have majorities of their own, in
// two sets of members, and that one executes what another began with.
class Leaders {
public:
    explicit Leaders(Reached& reached) : reached_(reached) {}

    // Chosen in that slot, by whoever led at that ballot.
    void on_leader_start(statemachine::Revision slot, std::uint64_t ballot) {
        starts_.emplace(slot, ballot);
    }
    // A turn of a member ended. Every LeaderStart that it executed is known.
    void on_turn(paxos::MemberId member, const core::Core& core);
    // It runs no more, for now.
    void on_stop(paxos::MemberId member) { leading_.erase(member); }

private:
    struct Leading {
        std::uint64_t ballot{};
        std::uint64_t epoch{};  // Whose majority it needs next.
        statemachine::Revision applied{};
    };

    bool executed_another(const Leading& before, const Leading& now) const;

    Reached& reached_;
    std::map<paxos::MemberId, Leading> leading_;
    std::map<statemachine::Revision, std::uint64_t> starts_;  // Their ballots.
};

}  // namespace gavel::simulation
