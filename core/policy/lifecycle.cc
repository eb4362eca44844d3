#include "core/policy/lifecycle.h"

#include <algorithm>
#include <utility>

#include "base/invariant.h"

namespace gavel::core {
namespace {

// If a bootstrap or an installation takes longer, clients are better served by another member.
constexpr std::uint64_t queues_without_core_ms = 1'000;

const char* describe_phase(Lifecycle::Phase phase) {
    if (phase == Lifecycle::Phase::connecting) return "waiting to connect to all initial members";
    if (phase == Lifecycle::Phase::agreeing)
        return "waiting for all initial members to agree on the first revision";
    return "installing a snapshot";
}

}  // namespace

void Lifecycle::begin_agreement(paxos::Tick now) {
    invariant(phase_ == Phase::connecting, "only a member that has never voted bootstraps");
    phase_ = Phase::agreeing;
    without_core_since_ = now;
}

void Lifecycle::start_core() {
    invariant(phase_ != Phase::running && phase_ != Phase::installing && !is_leaving(),
              "a core starts from a durable state, and not during a shutdown");
    phase_ = Phase::running;
}

void Lifecycle::begin_install(paxos::Tick now) {
    invariant(phase_ == Phase::running, "only a core fetches a snapshot");
    phase_ = Phase::installing;
    without_core_since_ = now;
}

void Lifecycle::end_install() {
    invariant(phase_ == Phase::installing, "an installation ends once");
    phase_ = Phase::installed;
}

void Lifecycle::advance_to(Shutdown step) { shutdown_ = std::max(shutdown_, step); }

bool Lifecycle::execute_last_slot() { return !std::exchange(has_executed_last_slot_, true); }

bool Lifecycle::retire() { return !is_leaving() && !std::exchange(is_retired_, true); }

Lifecycle::Wait Lifecycle::wait(const Progress& progress) const {
    if (is_leaving() || !progress.can_write) return Wait::none;
    if (phase_ != Phase::running) return Wait::for_core;
    if (!progress.has_state) return Wait::for_state;
    return progress.awaits_upgrade ? Wait::for_upgrade : Wait::none;
}

bool Lifecycle::queues_request(Wait wait, paxos::Tick now) const {
    if (wait == Wait::for_core) return now - without_core_since_ < queues_without_core_ms;
    return wait != Wait::none;
}

Failure Lifecycle::rejection(bool is_due_to_disk) const {
    if (is_leaving()) return {Failure::Kind::shutting_down};
    return {is_due_to_disk ? Failure::Kind::overloaded : Failure::Kind::no_leader};
}

void Lifecycle::add_startup_to(Status& status, Wait wait, bool is_initial_member) const {
    status.is_stopping = is_leaving();
    if (phase_ != Phase::running) {
        const bool is_installing = phase_ == Phase::installing;
        status.ready = false;
        status.not_ready_reason = is_leaving() ? "shutting down" : describe_phase(phase_);
        status.is_bootstrapping = is_initial_member && !is_installing && !is_leaving();
        if (is_installing) status.alarms.push_back(make_alarm(AlarmCode::snapshot_installing));
        for (MemberView& view : status.members)
            view.needs_snapshot = is_installing && view.member.id == status.member_id;
    } else if (wait != Wait::none && std::exchange(status.ready, false)) {
        status.not_ready_reason = wait == Wait::for_upgrade
                                      ? "waiting for the cluster to raise its format level"
                                      : "waiting for its first snapshot";
    }
}

void Lifecycle::add_shutdown_to(Status& status) const {
    if (shutdown_ != Shutdown::none && std::exchange(status.ready, false))
        status.not_ready_reason = "shutting down soon";
}

}  // namespace gavel::core
