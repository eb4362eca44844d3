#pragma once

#include <cstdint>
#include <ext/pb_ds/assoc_container.hpp>
#include <ext/pb_ds/tree_policy.hpp>
#include <functional>

#include "base/invariant.h"
#include "statemachine/state.h"

namespace gavel::statemachine {

// Holds the waiters of one lock, ordered by Waiter::place. It is a map that also finds a waiter's
// position in O(log n).
class WaitQueue
    : public __gnu_pbds::tree<Revision, Ptr<Waiter>, std::less<>, __gnu_pbds::rb_tree_tag,
                              __gnu_pbds::tree_order_statistics_node_update> {
public:
    bool contains(Revision place) const { return find(place) != end(); }
    const Ptr<Waiter>& at(Revision place) const {
        const auto found = find(place);
        invariant(found != end(), "a claimed place is in its queue");
        return found->second;
    }
    std::uint64_t position_of(Revision place) const { return 1 + order_of_key(place); }
};

}  // namespace gavel::statemachine
