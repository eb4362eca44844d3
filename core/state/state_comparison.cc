#include "core/state/state_comparison.h"

#include <algorithm>

namespace gavel::core {

using paxos::MemberId;

StateComparison::StateComparison(const Context& context, const PeerHealth& peers,
                                 const FormatUpgrade& upgrade, Turn& turn,
                                 const std::vector<proto::StateHash>& replayed)
    : context_(context), peers_(peers), upgrade_(upgrade), turn_(turn), hashes_(context.self()) {
    for (const auto& [slot, hash] : replayed) hashes_.note_own({slot}, hash);
}

void StateComparison::on_executed(paxos::Slot slot) {
    if (slot.number % HashBook::every_slots != 0) return;
    hashes_.note_own(slot, context_.machine.hash());
    check_for_divergence();
}

void StateComparison::on_report(MemberId from, const std::vector<proto::StateHash>& hashes) {
    hashes_.note(from, hashes);
    check_for_divergence();
}

void StateComparison::on_current_hash(MemberId from, const proto::StateHash& state) {
    if (state.slot == context_.machine.slot().number && context_.globals().leader_start != 0) {
        hashes_.compare_now(from, state, context_.machine.hash());
    }
}

void StateComparison::on_rollback(MemberId peer) { hashes_.on_gone_back(peer); }

void StateComparison::check_for_divergence() {
    if (const auto slot = hashes_.odd_one_out(context_.governing())) turn_.diverged = slot;
}

// New programs may share a bug, so their agreement is not enough while an old one is present.
Slot StateComparison::compared() const {
    const Slot by_majority = hashes_.equal_through(context_.governing(), context_.machine.slot());
    return std::min(by_majority, compared_with_old_programs().value_or(by_majority));
}

// Returns the latest slot at which an older program had this member's state, or none if no such
// member is in touch. During an upgrade, a member that has not reported yet may be one.
std::optional<Slot> StateComparison::compared_with_old_programs() const {
    constexpr std::uint64_t away_after_ms = 5'000;
    const statemachine::FormatLevel newest = context_.config.newest_level;
    if (context_.globals().level == newest) return std::nullopt;
    std::optional<Slot> latest;
    for (const auto& member : context_.globals().epochs.back().members) {
        const MemberId id{member.id};
        const paxos::Tick since = peers_.last_contact(id).value_or(context_.started_at);
        if (upgrade_.newest_of(id) >= newest || context_.now - since > away_after_ms) continue;
        // Only a new program is compared before its first report, and that does not count.
        const bool has_reported = upgrade_.newest_of(id) != 0;
        latest = std::max(latest.value_or(Slot{}), has_reported ? hashes_.equal_with(id) : Slot{});
    }
    return latest;
}

}  // namespace gavel::core
