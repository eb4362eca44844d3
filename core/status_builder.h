#pragma once

#include <cstdint>
#include <vector>

#include "core/context.h"
#include "core/membership/format_upgrade.h"
#include "core/membership/peer_health.h"
#include "core/snapshot/snapshot_transfer.h"
#include "core/state/state_comparison.h"
#include "core/status.h"

namespace gavel::core {

struct StatusSources {
    const Context& context;
    const PeerHealth& peers;
    const FormatUpgrade& upgrade;
    const StateComparison& comparison;
    const SnapshotTransfer& snapshots;
};

// Builds the status with its alarms. Core adds its counters, and the driver adds what it knows
// about disks and connections.
Status build_status(const StatusSources& from);

// Adds a warning from 80 % of `limit`, and a critical alarm from 95 %.
void add_alarm_of_use(std::vector<Alarm>& alarms, AlarmCode code, std::uint64_t used,
                      std::uint64_t limit, AlarmValues values = {});

}  // namespace gavel::core
