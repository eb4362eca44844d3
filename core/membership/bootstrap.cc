#include "core/membership/bootstrap.h"

#include <algorithm>
#include <vector>

#include "base/invariant.h"

namespace gavel::core {
namespace {

using statemachine::Revision;

constexpr statemachine::TimeMs first_of_2025 = 1'735'689'600'000;
constexpr std::uint64_t base_step_ms = 10;
constexpr Revision base_step = 1'000;
// The clock gives these from April 2025 on, for three centuries. Clients read nine times as much.
constexpr Revision base_min = 1'000'000'000'000;
constexpr Revision base_max = 1'000'000'000'000'000;
// Versions up to 0.3.0 began a recovered cluster at most this far ahead of the clock.
constexpr Revision base_lead = 2'000'000'000'000;

bool is_base(Revision slot) {
    return slot >= base_min && slot <= base_max && slot % base_step == 0;
}

}  // namespace

Revision base_at(statemachine::TimeMs wall, std::uint64_t random) {
    const auto steps =
        static_cast<std::uint64_t>(std::max(wall, first_of_2025) - first_of_2025) / base_step_ms;
    if (steps >= base_min / base_step && steps <= (base_max - base_lead) / base_step)
        return steps * base_step + base_lead;
    return base_min + random % (base_min / base_step) * base_step;
}

statemachine::Machine begun_at(const statemachine::Machine& empty, Revision base) {
    invariant(empty.revision() == 0, "a cluster is founded before it executes anything");
    statemachine::Globals globals = empty.globals();
    globals.slot = {base};
    // A rollback to a revision of an earlier founding must be refused, and not delete every key.
    globals.versions_floor = base;
    globals.epochs.front().first_slot = base + 1;
    statemachine::Machine machine(empty.limits(), globals.alpha, {});
    invariant(machine.finish_load(globals), "an empty state is one at any slot");
    return machine;
}

proto::BootstrapBase decided_base(const statemachine::Globals& globals) {
    const auto& epoch = globals.epochs.front();
    return {.is_decided = true, .base = epoch.number == 1 ? epoch.first_slot - 1 : 0};
}

Bootstrap::Bootstrap(paxos::MemberId self, std::size_t initial_members, Revision wish)
    : self_(self), initial_members_(initial_members), proposals_{{self, wish}} {}

void Bootstrap::on_base(paxos::MemberId from, const proto::BootstrapBase& message) {
    if (message.base != 0 && !is_base(message.base)) return;
    if (message.is_decided) {
        decided_ = message.base;
        if (message.marked <= statemachine::newest_level)
            announced_mark_ = std::max(announced_mark_, message.marked);
    } else if (from.number <= initial_members_) {
        proposals_[from] = message.base;
    }
}

std::optional<Revision> Bootstrap::base() const {
    if (decided_ || self_.number != 1 || proposals_.size() < initial_members_) return decided_;
    std::vector<Revision> bases;
    bases.reserve(proposals_.size());
    for (const auto& [member, proposed] : proposals_) bases.push_back(proposed);
    std::ranges::sort(bases);
    // The median, so that one wrong clock of three does no harm.
    return bases.front() == 0 ? 0 : bases[bases.size() / 2];
}

statemachine::FormatLevel Bootstrap::level_to_mark() const {
    // Only a proposal of every member proves that the cluster is new. A member that is told the
    // base may have been away for years, and must not finalise an upgrade for the operator.
    return decided_ ? announced_mark_ : statemachine::newest_level;
}

}  // namespace gavel::core
