#pragma once

#include <cstdint>
#include <map>

#include "core/core.h"
#include "tests/simulation/reached.h"

namespace gavel::simulation {

// Counts two rare but legal situations: two leaders each have a majority, in different sets of
// members, or a leader executes another leader's LeaderStart. Owned by the Observer.
class Leaders {
public:
    explicit Leaders(Reached& reached) : reached_(reached) {}

    // Records that the LeaderStart of this ballot was chosen in this slot.
    void on_leader_start(statemachine::Revision slot, std::uint64_t ballot) {
        starts_.emplace(slot, ballot);
    }
    // Call this when a member's turn has ended, after recording each LeaderStart that it executed.
    void on_turn(paxos::MemberId member, const core::Core& core);
    // Call this when the member stops or pauses.
    void on_stop(paxos::MemberId member) { leading_.erase(member); }

private:
    struct Leading {
        std::uint64_t ballot{};
        std::uint64_t epoch{};  // The leader needs a majority of this epoch for its next slot.
        statemachine::Revision applied{};
    };

    bool executed_another(const Leading& before, const Leading& now) const;

    Reached& reached_;
    std::map<paxos::MemberId, Leading> leading_;
    // This holds the ballot of each LeaderStart.
    std::map<statemachine::Revision, std::uint64_t> starts_;
};

}  // namespace gavel::simulation
