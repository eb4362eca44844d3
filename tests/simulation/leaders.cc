#include "tests/simulation/leaders.h"

#include <algorithm>
#include <iterator>

namespace gavel::simulation {

void Leaders::on_turn(paxos::MemberId member, const core::Core& core) {
    const auto& replica = core.replica();
    if (replica.role() != paxos::Role::leader) return on_stop(member);
    const auto& membership = replica.membership();
    const paxos::Slot next = std::min(replica.chosen_prefix().next(), membership.window_end());
    const Leading now{.ballot = replica.ballot().number(),
                      .epoch = membership.epoch_of(next).number,
                      .applied = core.machine().revision()};

    // This is counted when the older set's leader has just run, because a paused leader is
    // harmless.
    if (std::ranges::any_of(leading_,
                            [&](const auto& other) { return other.second.epoch > now.epoch; })) {
        reached_.count("leaders of two sets at once");
    }
    const auto [at, began] = leading_.try_emplace(member, now);
    if (!began && at->second.ballot == now.ballot && executed_another(at->second, now)) {
        reached_.count("another's LeaderStart executed under a leader");
    }
    at->second = now;
}

// Only a LeaderStart after the leader's own counts. Before its own, it is merely catching up.
bool Leaders::executed_another(const Leading& before, const Leading& now) const {
    const auto end = starts_.upper_bound(now.applied);
    if (end == starts_.begin()) return false;
    const auto last = std::prev(end);
    if (last->first <= before.applied || last->second == now.ballot) return false;
    return std::any_of(starts_.begin(), last,
                       [&](const auto& start) { return start.second == now.ballot; });
}

}  // namespace gavel::simulation
