#pragma once

#include "core/gateway.h"
#include "core/policy/disk_policy.h"
#include "core/policy/lifecycle.h"
#include "daemon/node/disk.h"
#include "daemon/node/local_member.h"
#include "daemon/node/memory_monitor.h"

namespace gavel::daemon {

// Measures the real disk and memory for a core::DiskPolicy, and logs the changes of its state.
// Owned by the node and used only on the core thread.
class DiskMonitor {
public:
    DiskMonitor(const LocalMember& member, const core::Lifecycle& lifecycle, Disk& disk);

    core::DiskPolicy& policy() { return policy_; }
    const core::DiskPolicy& policy() const { return policy_; }

    // An observation is cheap enough to be taken for each request and message.
    core::DiskObservation observe() const;
    core::DiskCondition condition() const { return policy_.assess(observe()); }

    core::DiskTransition tick();
    void add_to(core::Status& status) const;

private:
    const LocalMember& member_;
    const core::Lifecycle& lifecycle_;
    Disk& disk_;
    core::DiskPolicy policy_;
    MemoryMonitor memory_;
    paxos::Tick measured_at_{};
};

}  // namespace gavel::daemon
