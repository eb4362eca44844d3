#pragma once

#include <cstdint>
#include <optional>

#include "core/context.h"
#include "core/leader/proposals.h"
#include "core/membership/format_upgrade.h"
#include "core/membership/peer_health.h"

namespace gavel::core {

// Proposes the leader's housekeeping commands: it pins data directories, promotes learners,
// finalises upgrades, advances the age clock and sheds key history. Owned by Core, and used only on
// its thread while the term is established.
class LeaderDuties {
public:
    LeaderDuties(const Context& context, const PeerHealth& peers, const FormatUpgrade& upgrade,
                 Proposals& proposals)
        : context_(context), peers_(peers), upgrade_(upgrade), proposals_(proposals) {}

    void tick();
    void finalise_upgrade();
    // Proposes enough empty commands to free at least `bytes` of old versions of keys.
    void shed_key_history(std::uint64_t bytes);

private:
    void pin_directories();
    void promote_learner();
    void advance_age_clock();
    // The queue has space, and the last proposal of this kind is at least `interval_ms` old.
    bool may_propose(std::optional<paxos::Tick> last, std::uint64_t interval_ms) const;

    const Context& context_;
    const PeerHealth& peers_;
    const FormatUpgrade& upgrade_;
    Proposals& proposals_;
    std::optional<paxos::Tick> pinned_at_;
    std::optional<paxos::Tick> upgraded_at_;
    std::optional<paxos::Tick> aged_at_;
    std::optional<paxos::Tick> promoted_at_;
    std::uint64_t promoted_from_epoch_ = 0;
};

}  // namespace gavel::core
