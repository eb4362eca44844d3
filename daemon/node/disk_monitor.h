#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include "core/policy/disk_policy.h"
#include "core/policy/lifecycle.h"
#include "core/status.h"
#include "daemon/node/disk.h"
#include "daemon/node/local_member.h"

namespace gavel::daemon {

// Measures the real disk and memory for a core::DiskPolicy, and logs the changes of its state.
// Owned by the node and used only on the core thread.
class DiskMonitor {
public:
    // Turns transparent huge pages off for this process if its limit is small. Call this before
    // the state is loaded, because pages that exist stay huge.
    static void prepare_process();

    DiskMonitor(const LocalMember& member, const core::Lifecycle& lifecycle, Disk& disk);

    core::DiskPolicy& policy() { return policy_; }
    const core::DiskPolicy& policy() const { return policy_; }

    // An observation is cheap enough to be taken for each request and message.
    core::DiskObservation observe() const;
    core::DiskCondition condition() const { return policy_.assess(observe()); }

    // Measures the memory now, and from then on at some ticks.
    void start_sampling_memory();
    core::DiskTransition tick();
    void add_to(core::Status& status) const;

private:
    using Clock = std::chrono::steady_clock;

    void sample_memory();

    const LocalMember& member_;
    const core::Lifecycle& lifecycle_;
    Disk& disk_;
    core::DiskPolicy policy_;
    paxos::Tick measured_at_{};
    std::optional<Clock::time_point> next_sample_{};  // None while a sample is being taken.
};

}  // namespace gavel::daemon
