#pragma once

#include "core/context.h"
#include "core/leader/cluster_clock.h"
#include "core/membership/format_upgrade.h"
#include "core/membership/peer_health.h"
#include "core/snapshot/snapshot_transfer.h"
#include "core/state/state_comparison.h"
#include "core/turn.h"

namespace gavel::core {

// Sends this member's report and standing to the others every second, and passes the contents of
// theirs to the parts that use them. Owned by Core and used only on its thread.
class ReportExchange {
public:
    ReportExchange(const Context& context, const SnapshotTransfer& snapshots, PeerHealth& peers,
                   FormatUpgrade& upgrade, ClusterClock& clock, StateComparison& comparison,
                   Turn& turn)
        : context_(context),
          snapshots_(snapshots),
          peers_(peers),
          upgrade_(upgrade),
          clock_(clock),
          comparison_(comparison),
          turn_(turn) {}

    void send_if_due();
    void make_due() { sent_at_ = {}; }
    void send_standing(paxos::MemberId to);

    void receive(paxos::MemberId from, proto::MemberReport report);
    void receive(paxos::MemberId from, const proto::Standing& standing);

private:
    proto::MemberReport own_report() const;

    const Context& context_;
    const SnapshotTransfer& snapshots_;
    PeerHealth& peers_;
    FormatUpgrade& upgrade_;
    ClusterClock& clock_;
    StateComparison& comparison_;
    Turn& turn_;
    paxos::Tick sent_at_{};
};

}  // namespace gavel::core
