#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/context.h"
#include "core/membership/format_upgrade.h"
#include "core/membership/peer_health.h"
#include "core/state/hash_book.h"
#include "core/turn.h"

namespace gavel::core {

// Compares this member's state with those of the others, and sets Turn::diverged if a majority
// disagrees with it. Owned by Core and used only on its thread.
class StateComparison {
public:
    // `replayed` has the hashes of the slots that were executed before the core started.
    StateComparison(const Context& context, const PeerHealth& peers, const FormatUpgrade& upgrade,
                    Turn& turn, const std::vector<proto::StateHash>& replayed);

    void on_executed(paxos::Slot slot);
    void on_report(paxos::MemberId from, const std::vector<proto::StateHash>& hashes);
    void on_current_hash(paxos::MemberId from, const proto::StateHash& state);
    // The peer runs an older program now, which has not agreed to anything yet.
    void on_rollback(paxos::MemberId peer);

    // Up to this slot a majority is known to have this member's state.
    Slot compared() const;
    const HashBook& hashes() const { return hashes_; }

private:
    void check_for_divergence();
    std::optional<Slot> compared_with_old_programs() const;

    const Context& context_;
    const PeerHealth& peers_;
    const FormatUpgrade& upgrade_;
    Turn& turn_;
    HashBook hashes_;
};

}  // namespace gavel::core
