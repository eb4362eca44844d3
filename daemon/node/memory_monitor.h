#pragma once

#include <chrono>
#include <cstdint>
#include <functional>

#include "core/policy/memory_policy.h"
#include "daemon/node/memory_limits.h"

namespace gavel::daemon {

// Keeps a MemoryPolicy up to date, because limits can change while a member runs. Owned by
// DiskMonitor and used only on the core thread. Reading a cgroup's statistics can be slow, so that
// runs on another thread.
class MemoryMonitor {
public:
    using Time = std::chrono::steady_clock::time_point;
    // Runs `job` on another thread, then `done` on the core thread.
    using RunAside = std::function<void(std::function<void()> job, std::function<void()> done)>;

    // Turns transparent huge pages off for this process if its limit is small. Call this before
    // the state is loaded, because pages that exist stay huge.
    static void prepare_process();

    // Takes the first sample at once.
    MemoryMonitor(core::MemoryPolicy& policy, RunAside run_aside);

    void tick(Time now);

private:
    core::MemoryPolicy& policy_;
    RunAside run_aside_;
    // A start maps the state's LMDB file, which a running member may close. The next start needs
    // that address space again.
    std::uint64_t mapped_at_start_ = read_mapped_bytes("/");
    Time sampled_at_{};
    bool is_sampling_ = false;
};

}  // namespace gavel::daemon
