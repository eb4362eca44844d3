#pragma once

#include <boost/container/flat_map.hpp>
#include <boost/container/flat_set.hpp>
#include <boost/container/small_vector.hpp>
#include <cstdint>
#include <deque>
#include <optional>

#include "paxos/types.h"

namespace gavel::simulation {

// What the observer has seen proposed, accepted and chosen, by slot. Each record and each vote
// looks here, so a slot is found by its number, and a usual one allocates nothing.
class Slots {
public:
    static constexpr std::size_t usual_members = 7;

    struct Proposal {
        std::uint64_t value{};  // Its hash.
        boost::container::small_flat_set<paxos::MemberId, usual_members> acceptors{};
    };
    struct Seen {
        boost::container::small_flat_map<paxos::Ballot, Proposal, 1> proposals{};
        // The ballot at which each member accepted last.
        boost::container::small_flat_map<paxos::MemberId, paxos::Ballot, usual_members> accepted{};
        std::optional<paxos::Value> chosen{};
    };

    // References stay valid when later slots are added.
    Seen& note(paxos::Slot slot) {
        if (slot >= end()) seen_.resize(slot.number + 1);
        return seen_[slot.number];
    }
    const Seen& operator[](paxos::Slot slot) const {
        return slot < end() ? seen_[slot.number] : nothing_;
    }
    // Nothing was seen from this slot on.
    paxos::Slot end() const { return {seen_.size()}; }

private:
    std::deque<Seen> seen_;
    Seen nothing_;
};

}  // namespace gavel::simulation
