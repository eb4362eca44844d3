#include "daemon/node/disk_monitor.h"

#include <sys/prctl.h>

#include <memory>
#include <vector>

#include "daemon/logging/alarm_log.h"
#include "daemon/logging/log.h"
#include "daemon/node/clock.h"
#include "daemon/node/process_memory.h"

namespace gavel::daemon {
namespace {

constexpr std::chrono::milliseconds sample_interval{250};

void restrict_huge_pages(const core::MemoryPolicy& policy) {
    if (!policy.affords_huge_pages()) ::prctl(PR_SET_THP_DISABLE, 1UL, 0UL, 0UL, 0UL);
}

// Freed pages must neither raise an alarm nor get the member killed.
std::vector<core::MemoryLimit> read_limits_without_freed_pages() {
    auto limits = read_memory_limits("/");
    core::MemoryPolicy policy;
    policy.observe(limits);
    if (policy.pressure() == core::MemoryPolicy::Pressure::normal) return limits;
    release_freed_memory();
    return read_memory_limits("/");
}

}  // namespace

static_assert(Disk::stall_time == std::chrono::milliseconds(core::DiskPolicy::Limits{}.stall_ms));

void DiskMonitor::prepare_process() {
    core::MemoryPolicy policy;
    policy.observe(read_memory_limits("/"));
    restrict_huge_pages(policy);
}

DiskMonitor::DiskMonitor(const LocalMember& member, const core::Lifecycle& lifecycle, Disk& disk)
    : member_(member), lifecycle_(lifecycle), disk_(disk) {
    policy_.memory().observe(read_memory_limits("/"));
}

core::DiskObservation DiskMonitor::observe() const {
    const persistence::StateStore& state = disk_.state();
    core::DiskObservation seen{
        .now = monotonic_now(),
        .budget = disk_.room(),
        .applied = member_.globals().slot.number,
        .durable = disk_.durable_slot().number,
        .log_oldest = disk_.log().oldest().number,
        .log_is_nearly_full = disk_.log_is_nearly_full(),
        .log_is_overloaded = disk_.is_overloaded(),
        .log_is_stalled = disk_.stalls(),
        .log_waits_for_space = disk_.log().room_wait().is_waiting(),
        .state_is_idle = disk_.state_is_idle(),
        .state_is_committing = disk_.state_bytes_coming() > 0,
        .state_waits_for_space = state.room_wait().is_waiting(),
        .is_installing = lifecycle_.phase() == core::Lifecycle::Phase::installing};
    if (const core::Core* running = member_.core()) {
        seen.core = core::observe_core(*running);
        // This more expensive question is asked only when its answer matters.
        if (seen.core->has_snapshot && state.damage()) {
            const auto [rows, bytes] = running->snapshot_sink().size();
            seen.core->snapshot_fits = state.has_room_for(rows, bytes);
        }
    }
    return seen;
}

core::DiskTransition DiskMonitor::tick() {
    constexpr std::uint64_t measure_interval_ms = 100;
    const core::DiskObservation seen = observe();
    if (seen.now - measured_at_ >= measure_interval_ms) {
        measured_at_ = seen.now;
        disk_.look_at_volume();
    }
    const core::DiskTransition transition = policy_.tick(seen);
    if (transition.from != transition.to) {
        const log::Field free_bytes("free_bytes", seen.budget.free_bytes());
        if (const auto alarm = core::alarm_of(transition.from))
            log_alarm_cleared(*alarm, {free_bytes});
        if (const auto alarm = core::alarm_of(transition.to))
            log_alarm_raised(*alarm, {free_bytes});
    }
    sample_memory();
    return transition;
}

void DiskMonitor::start_sampling_memory() {
    policy_.memory().observe(read_limits_without_freed_pages(), policy_.memory().fetched());
    next_sample_ = Clock::now() + sample_interval;
}

// Limits can change while a member runs. Reading a cgroup's statistics can be slow, so that runs on
// another thread.
void DiskMonitor::sample_memory() {
    const Clock::time_point now = Clock::now();
    // A snapshot can fill the memory within one interval, and takes more of it than its size.
    const bool is_fetching = policy_.memory().fetched() > 0;
    if (!next_sample_ || (now < *next_sample_ && !is_fetching)) return;
    next_sample_.reset();
    const auto limits = std::make_shared<std::vector<core::MemoryLimit>>();
    disk_.run_aside([limits] { *limits = read_limits_without_freed_pages(); },
                    [this, now, limits, fetched = policy_.memory().fetched()] {
                        next_sample_ = now + sample_interval;
                        policy_.memory().observe(*limits, fetched);
                        restrict_huge_pages(policy_.memory());
                    });
}

void DiskMonitor::add_to(core::Status& status) const {
    status.durable_slot = disk_.durable_slot();
    if (const core::Core* running = member_.core())
        status.durable_applied = running->revisions().revision_at(status.durable_slot);
    status.log_bytes = disk_.log().bytes_used();
    status.log_bytes_max = disk_.log().map_bytes();
    status.log_oldest = disk_.log().oldest().number;
    status.state_bytes_max = disk_.state().map_bytes();
    status.marked = disk_.marked();
    status.commits = disk_.commits();
    policy_.add_to(status, observe(), disk_.state().damage());
}

}  // namespace gavel::daemon
