#pragma once

#include <boost/container/flat_map.hpp>
#include <boost/container/flat_set.hpp>
#include <boost/container/small_vector.hpp>
#include <cstdint>
#include <deque>
#include <optional>

#include "paxos/types.h"

namespace gavel::simulation {

// What the Observer has seen proposed, accepted and chosen in each slot. It is consulted for every
// record and vote, so slots are indexed by number and a typical one allocates nothing.
class Slots {
public:
    static constexpr std::size_t usual_members = 7;

    struct Proposal {
        std::uint64_t value{};  // This is the value's hash.
        boost::container::small_flat_set<paxos::MemberId, usual_members> acceptors{};
    };
    struct Seen {
        boost::container::small_flat_map<paxos::Ballot, Proposal, 1> proposals{};
        // This holds the ballot at which each member last accepted.
        boost::container::small_flat_map<paxos::MemberId, paxos::Ballot, usual_members> accepted{};
        std::optional<paxos::Value> chosen{};
    };

    // References stay valid when later slots are added.
    Seen& record(paxos::Slot slot) {
        if (slot >= end()) seen_.resize(slot.number + 1);
        return seen_[slot.number];
    }
    const Seen& operator[](paxos::Slot slot) const {
        return slot < end() ? seen_[slot.number] : nothing_;
    }
    // Returns the first slot from which on nothing has been seen.
    paxos::Slot end() const { return {seen_.size()}; }

private:
    std::deque<Seen> seen_;
    Seen nothing_;
};

}  // namespace gavel::simulation
