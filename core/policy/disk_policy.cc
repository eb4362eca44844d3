#include "core/policy/disk_policy.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "alarms/catalogue.h"
#include "core/status_builder.h"

namespace gavel::core {
namespace {

constexpr std::uint64_t one_mib = 1ULL << 20;

std::uint64_t less_by(std::uint64_t whole, std::uint64_t part) {
    return whole - std::min(whole, part);
}

bool is_nearly_gone(const DiskBudget::Files& files) {
    return files.free_bytes < std::min(files.volume_bytes / 10, 1'024 * one_mib);
}

// The estimate of the state's size rises and falls with each commit, but the alarm should not.
constexpr std::uint64_t filling_lasts_ms = 3'000;
// A peer whose start could not be recorded dials again within this time.
constexpr std::uint64_t full_lasts_ms = 5'000;
// Each attempt fetches the whole state, so the attempts become rarer.
constexpr std::chrono::seconds install_patience_first{10};
constexpr std::chrono::seconds install_patience_max{160};

template <class... Kinds>
bool is_paxos_message(const proto::PeerMessage& message) {
    const auto* inner = std::get_if<paxos::Message>(&message);
    return inner != nullptr && (std::holds_alternative<Kinds>(*inner) || ...);
}

DiskCondition::SnapshotHold snapshot_hold_of(const DiskObservation& disk) {
    using Hold = DiskCondition::SnapshotHold;
    if (!disk.core || !disk.core->has_snapshot) return Hold::none;
    if (disk.waits_for_space() || !disk.core->snapshot_fits) return Hold::for_space;
    return disk.state_is_idle ? Hold::none : Hold::behind_a_write;
}

// The history of changes alone may fill a small volume, and only new changes push it out. With
// nothing to delete, a rejection of writes would never end.
bool has_little_to_delete(const StateCounts& counts, const DiskBudget& budget) {
    constexpr std::uint64_t few_key_bytes = 2ULL << 20;
    constexpr std::uint64_t few_session_bytes = 2ULL << 20;
    constexpr std::uint64_t history_bytes_on_disk = 3 * statemachine::Limits{}.history_bytes;
    return counts.key_bytes + counts.version_bytes < few_key_bytes &&
           budget.state_bytes < history_bytes_on_disk && counts.memory.sessions < few_session_bytes;
}

StateCounts count_state(const statemachine::Machine& machine) {
    return {.memory = machine.memory(),
            .key_bytes = machine.key_bytes(),
            .version_bytes = machine.version_bytes()};
}

// Returns by how much the state has to shrink. It ends a little below the share, or the next write
// would fill it again.
std::uint64_t excess_over(std::uint64_t share, const DiskBudget& budget) {
    return budget.state_bytes >= share ? budget.state_bytes - share / 32 * 31 : 0;
}

void add_memory_to(Status& status, const MemoryPolicy& memory) {
    status.state_memory_bytes = memory.state_bytes();
    status.state_memory_bytes_max = memory.state_share();
    status.memory_used_bytes = memory.tightest().used;
    status.memory_limit_bytes = memory.tightest().bytes;
    add_alarm_of_use(status.alarms, AlarmCode::state_memory_usage, status.state_memory_bytes,
                     status.state_memory_bytes_max);
    if (auto alarm = memory.pressure_alarm()) status.alarms.push_back(*std::move(alarm));
}

std::optional<Alarm> alarm_against_readiness(const DiskCondition& condition) {
    if (condition.cannot_write() || condition.misses_snapshot)
        return alarm_of(std::max(condition.state, DiskState::short_of_space));
    if (condition.holds_snapshot()) return make_alarm(AlarmCode::snapshot_waiting_for_disk);
    if (condition.is_left_behind) return make_alarm(AlarmCode::disk_stalled);
    return std::nullopt;
}

}  // namespace

// Files never shrink, so what the log takes once is lost to the state: it gets a quarter.
std::uint64_t DiskBudget::for_log() const {
    const std::uint64_t within_reach = space.log.file_bytes + space.log.free_bytes / 2;
    const std::uint64_t all = space.log.file_bytes + space.state.file_bytes + space.log.free_bytes;
    const std::uint64_t share = space.is_one_volume ? all / 4 : within_reach;
    // An empty log must never count as crowded.
    return std::max(std::min({log_map_bytes, share, within_reach}), one_mib);
}

std::uint64_t DiskBudget::for_state() const {
    const std::uint64_t log_may_take =
        space.is_one_volume ? less_by(for_log(), space.log.file_bytes) : 0;
    return space.state.file_bytes + less_by(space.state.free_bytes, log_may_take);
}

std::uint64_t DiskBudget::beside_state() const { return less_by(for_state(), state_bytes); }

std::uint64_t DiskBudget::for_a_commit() const {
    return std::max(std::min(state_map_bytes / 8, beside_state() / 16), one_mib / 4);
}

std::uint64_t DiskBudget::for_open_values() const {
    // The state holds a value as a key and in the history, and the replaced value as a version.
    return std::min({32 * one_mib, for_log() / 8, for_a_commit() / 3});
}

std::uint64_t DiskBudget::free_bytes() const {
    return std::min(space.log.free_bytes, space.state.free_bytes);
}

// The share is well below half, because a merge or a snapshot writes the state again, next to the
// old one and its stale rows. Each may grow by two commits before a write is rejected, and a member
// that catches up makes large commits.
std::uint64_t DiskBudget::volume_share() const { return for_state() / 3; }

bool DiskBudget::is_short() const { return state_bytes >= volume_share(); }

bool DiskBudget::is_filling() const {
    return state_bytes >= volume_share() / 5 * 4 || is_nearly_gone(space.log) ||
           is_nearly_gone(space.state);
}

// The rest of the map is for what a commit writes before the old rows are freed, and for a snapshot
// next to the state that it replaces.
std::uint64_t DiskBudget::map_share() const { return state_map_bytes / 2; }

DiskBudget DiskBudget::with_growth(std::uint64_t bytes) const {
    DiskBudget grown = *this;
    grown.state_bytes += bytes;
    return grown;
}

std::optional<Alarm> alarm_of(DiskState state) {
    switch (state) {
        case DiskState::filling:
            return make_alarm(AlarmCode::disk_space_low);
        case DiskState::short_of_space:
            return make_alarm(AlarmCode::disk_space_insufficient);
        case DiskState::full:
            return make_alarm(AlarmCode::disk_full);
        case DiskState::file_removed:
            return make_alarm(AlarmCode::data_file_removed);
        case DiskState::normal:
            break;
    }
    return std::nullopt;
}

CoreObservation observe_core(const Core& core) {
    return {.dirty_bytes = core.dirty_bytes(),
            .unwritten_cost = core.unwritten_cost(),
            .is_behind =
                !core.serves() || core.replica().known_chosen() > core.replica().chosen_prefix(),
            .has_snapshot = core.snapshot_sink().is_complete(),
            .fetched_memory = core.snapshot_sink().memory()};
}

// The state holds a value up to three times.
std::uint64_t DiskObservation::growth() const {
    return core ? std::min(core->dirty_bytes, 3 * core->unwritten_cost) : 0;
}

void apply_decision(const DiskDecision& decision, Core& core) {
    core.on_volume(decision.volume);
    if (decision.spares_room_changed) core.report_soon();
    core.spare_room(decision.spares_room);
    core.on_low_storage(decision.storage_is_low);
    if (decision.excess_history > 0) core.shed_key_history(decision.excess_history);
    core.hold_back(decision.holds_back);
    core.put_snapshots_off(decision.puts_snapshots_off);
    if (decision.abandons_snapshot) core.abandon_snapshot();
    core.bound_open_bytes(decision.open_bytes_max);
}

DiskTransition DiskPolicy::tick(const DiskObservation& disk) {
    const DiskState before = std::exchange(state_, next_state(disk));
    const bool was_left_behind = std::exchange(was_left_behind_, assess(disk).is_left_behind);
    return {.from = before, .to = state_, .fell_behind = was_left_behind_ && !was_left_behind};
}

DiskState DiskPolicy::next_state(const DiskObservation& disk) const {
    if (disk.budget.space.has_lost_file) return DiskState::file_removed;
    if (disk.now < full_until_ || disk.waits_for_space()) return DiskState::full;
    // An installation that no longer waits may have been abandoned.
    const bool is_undecided = disk.is_installing && state_ >= DiskState::short_of_space;
    if (disk.budget.is_short() || misses_snapshot(disk) || is_undecided)
        return DiskState::short_of_space;
    const bool is_filling = disk.budget.is_filling() || disk.now < filling_until_;
    return is_filling ? DiskState::filling : DiskState::normal;
}

DiskCondition DiskPolicy::assess(const DiskObservation& disk) const {
    using Stall = DiskCondition::Stall;
    DiskCondition condition{.state = state_,
                            .snapshot = snapshot_hold_of(disk),
                            .misses_snapshot = misses_snapshot(disk),
                            .holds_back = must_hold_back(disk)};
    // A member that waits for a commit accepts no values, so its log cannot show the stall.
    const auto& since = waits_for_a_write_since_;
    if (disk.log_is_stalled || (since && disk.now - *since >= limits_.stall_ms))
        condition.stall = disk.log_is_overloaded || since ? Stall::jammed : Stall::stalled;
    const bool accepts_nothing = cannot_write() || condition.stall == Stall::jammed;
    condition.is_left_behind =
        condition.holds_snapshot() || (accepts_nothing && disk.core && disk.core->is_behind);
    return condition;
}

bool DiskPolicy::must_hold_back(const DiskObservation& disk) const {
    if (cannot_write()) return true;
    if (!disk.core) return false;
    const bool much_is_unwritten = unwritten_weight(disk) > limits_.unwritten_weight ||
                                   disk.core->unwritten_cost > memory_.for_unwritten() ||
                                   disk.core->dirty_bytes > disk.budget.for_a_commit();
    if (much_is_unwritten && !disk.state_is_idle) return true;
    // A full log holds values back only while a part of it can be truncated soon. Otherwise the
    // member might wait for the very values that it does not accept.
    return disk.log_is_nearly_full &&
           (disk.applied > disk.durable || disk.log_oldest <= disk.durable);
}

bool DiskPolicy::misses_snapshot(const DiskObservation& disk) const {
    return disk.is_installing ? abandoned_snapshot_ != 0 : disk.applied < abandoned_snapshot_;
}

DiskDecision DiskPolicy::decide(const DiskObservation& disk, const StateCounts& counts,
                                bool others_can_go_on) {
    const DiskBudget& budget = disk.budget;
    memory_.observe_state(counts.memory);
    if (expected_budget(disk).is_short()) filling_until_ = disk.now + filling_lasts_ms;

    const DiskCondition condition = assess(disk);
    const bool waits_for_a_write =
        condition.holds_back || condition.snapshot == DiskCondition::SnapshotHold::behind_a_write;
    if (!waits_for_a_write || cannot_write()) {
        waits_for_a_write_since_.reset();
    } else if (!waits_for_a_write_since_) {
        waits_for_a_write_since_ = disk.now;
    }

    // The volume counts only once tick() has raised its alarm.
    const bool volume_counts = state_ != DiskState::normal;
    const bool lacks_memory = memory_.state_adds_to_pressure();
    const bool is_running_out = (volume_counts && budget.is_short()) || lacks_memory;
    const bool is_short = is_running_out || memory_.pressure() == MemoryPolicy::Pressure::critical;
    // The operator has set these limits, and a larger state would end this member.
    const bool has_its_share = budget.fills_map() || memory_.state_is_full();
    // Other programs can fill one machine's volume or memory. That must not keep all clients from
    // locks: a minority falls behind instead.
    const bool majority_is_short = is_running_out && !others_can_go_on;
    const bool spares = (has_its_share || majority_is_short) &&
                        (lacks_memory || !has_little_to_delete(counts, budget));
    const std::uint64_t share = majority_is_short && volume_counts
                                    ? std::min(budget.map_share(), budget.volume_share())
                                    : budget.map_share();
    // As for memory, storage is low from seven eighths of the share.
    const DiskBudget soon = budget.with_growth(budget.state_bytes / 7);

    return {.volume = condition.stands_still() ? VolumeState::unwritable
                      : is_short               ? VolumeState::short_of_room
                                               : VolumeState::roomy,
            .spares_room = spares,
            .spares_room_changed = std::exchange(spares_room_, spares) != spares,
            .storage_is_low = memory_.state_is_nearly_full() || soon.fills_map() ||
                              (volume_counts && soon.is_short()),
            .excess_history = excess_history(disk, counts, spares ? excess_over(share, budget) : 0),
            .holds_back = condition.holds_back,
            .puts_snapshots_off = condition.holds_snapshot(),
            .abandons_snapshot = !memory_.affords_snapshot(disk.core->fetched_memory),
            .open_bytes_max = std::min(budget.for_open_values(), memory_.for_open_values())};
}

// Deleted values become key history, so a delete frees nothing until that is shed.
std::uint64_t DiskPolicy::excess_history(const DiskObservation& disk, const StateCounts& counts,
                                         std::uint64_t excess_on_disk) {
    const std::uint64_t history = counts.version_bytes;
    // Only the next commit shows what the shedding has freed on the disk.
    if (excess_on_disk == 0) {
        history_target_.reset();
    } else if (!history_target_ || history_target_->durable != disk.durable) {
        history_target_ = {disk.durable, history - std::min(history, excess_on_disk)};
    }
    const std::uint64_t kept = history_target_ ? history_target_->version_bytes : history;
    const std::uint64_t for_disk = std::min(history - std::min(history, kept), excess_on_disk);

    const std::uint64_t memory = counts.memory.key_history;
    const std::uint64_t excess = std::min(memory_.excess_history(), memory);
    return std::max(for_disk, excess > 0 ? (excess * history + memory - 1) / memory : 0);
}

void DiskPolicy::steer(Core& core, const DiskObservation& disk) {
    const StateCounts counts = count_state(core.machine());
    apply_decision(decide(disk, counts, core.others_can_go_on()), core);
}

bool DiskPolicy::drops(const proto::PeerMessage& message, const DiskObservation& disk,
                       paxos::Slot chosen_prefix) const {
    // These would make the member promise or stand for election. A promise that never becomes
    // durable deposes a healthy leader, and the responses that wait for it pile up.
    if (is_paxos_message<paxos::Prepare, paxos::CanvassAnswer, paxos::HandOver>(message))
        return cannot_write();
    // Nearly all that goes into a log arrives in these two.
    if (!is_paxos_message<paxos::Accept, paxos::LearnAnswer>(message)) return false;
    if (disk.log_is_overloaded || must_hold_back(disk)) return true;
    // The member can neither execute nor truncate a later value before it has caught up. The value
    // of the next slot is enough for progress, because the leader sends the others again.
    const auto* accept = std::get_if<paxos::Accept>(std::get_if<paxos::Message>(&message));
    return disk.log_is_nearly_full && accept != nullptr && accept->slot > chosen_prefix + 1;
}

bool DiskPolicy::withholds(const proto::PeerMessage& message) const {
    return cannot_write() && is_paxos_message<paxos::Learn>(message);
}

void DiskPolicy::add_to(Status& status, const DiskObservation& disk,
                        const std::optional<std::string>& corrupt_file) const {
    status.state_bytes = disk.budget.state_bytes;
    status.volume_free_bytes = disk.budget.free_bytes();
    // One commit can take the state from below the alarm's threshold to its whole share.
    const DiskBudget expected = expected_budget(disk);
    add_alarm_of_use(status.alarms, AlarmCode::state_size_usage,
                     expected.fills_map() ? expected.state_bytes : status.state_bytes,
                     expected.map_share());
    add_memory_to(status, memory_);

    const DiskCondition condition = assess(disk);
    if (auto alarm = alarm_of(state_)) status.alarms.push_back(*std::move(alarm));
    if (corrupt_file) {
        status.alarms.push_back(
            make_alarm(AlarmCode::state_file_corrupt, {{"file", *corrupt_file}}));
    }
    if (condition.stall != DiskCondition::Stall::none && !cannot_write())
        status.alarms.push_back(make_alarm(AlarmCode::disk_stalled));
    if (condition.holds_snapshot())
        status.alarms.push_back(make_alarm(AlarmCode::snapshot_waiting_for_disk));
    for (MemberView& view : status.members) {
        if (view.member.id == status.member_id) view.stands_still = condition.stands_still();
    }

    if (status.is_stopping) return;
    if (const auto alarm = alarm_against_readiness(condition)) {
        status.ready = false;
        status.not_ready_reason = alarm_message(*alarm);
    }
}

void DiskPolicy::on_core_started(const DiskObservation& disk) {
    inherited_through_ = disk.applied;
    inherited_weight_ = disk.core->unwritten_cost;
}

void DiskPolicy::on_peer_start_written(bool found_space, paxos::Tick now) {
    full_until_ = found_space ? now : now + full_lasts_ms;
}

std::chrono::seconds DiskPolicy::begin_install(statemachine::Revision applied) {
    if (applied >= abandoned_snapshot_) abandoned_snapshot_ = 0;
    install_patience_ = abandoned_snapshot_ != 0
                            ? std::min(2 * install_patience_, install_patience_max)
                            : install_patience_first;
    return install_patience_;
}

// The commands of earlier runs count until their commit has ended. Otherwise each short run would
// leave more to the next start.
std::uint64_t DiskPolicy::unwritten_weight(const DiskObservation& disk) const {
    const bool commits_inherited = disk.state_is_committing && disk.durable < inherited_through_;
    return disk.core->unwritten_cost + (commits_inherited ? inherited_weight_ : 0);
}

// Only a commit shows how large the state is: an unwritten row may replace one of any size. So the
// estimate raises alarms and starts commits, but never rejects a write or removes key history.
DiskBudget DiskPolicy::expected_budget(const DiskObservation& disk) const {
    return disk.budget.with_growth(disk.growth() +
                                   (disk.state_is_committing ? committing_growth_ : 0));
}

bool DiskPolicy::needs_state_size(const DiskObservation& disk) const {
    if (spares_room_) return true;
    const DiskBudget& budget = disk.budget;
    const DiskBudget at_most = budget.with_growth(disk.core->dirty_bytes);
    return at_most.is_short() != budget.is_short() || at_most.fills_map() != budget.fills_map();
}

}  // namespace gavel::core
