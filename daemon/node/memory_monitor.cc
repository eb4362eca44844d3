#include "daemon/node/memory_monitor.h"

#include <sys/prctl.h>

#include <memory>
#include <utility>
#include <vector>

#include "daemon/node/memory_limits.h"

namespace gavel::daemon {
namespace {

void restrict_huge_pages(const core::MemoryPolicy& policy) {
    if (!policy.affords_huge_pages()) ::prctl(PR_SET_THP_DISABLE, 1UL, 0UL, 0UL, 0UL);
}

}  // namespace

void MemoryMonitor::prepare_process() {
    core::MemoryPolicy policy;
    policy.observe(read_memory_limits("/"));
    restrict_huge_pages(policy);
}

MemoryMonitor::MemoryMonitor(core::MemoryPolicy& policy, RunAside run_aside)
    : policy_(policy), run_aside_(std::move(run_aside)) {
    policy_.observe(read_memory_limits("/"));
}

void MemoryMonitor::tick(Time now) {
    constexpr std::chrono::milliseconds interval{250};
    if (is_sampling_ || now - sampled_at_ < interval) return;
    is_sampling_ = true;
    sampled_at_ = now;
    const auto limits = std::make_shared<std::vector<core::MemoryLimit>>();
    run_aside_([limits, mapped = mapped_at_start_] { *limits = read_memory_limits("/", mapped); },
               [this, limits] {
                   is_sampling_ = false;
                   policy_.observe(*limits);
                   restrict_huge_pages(policy_);
               });
}

}  // namespace gavel::daemon
