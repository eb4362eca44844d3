// Node: what it does when its maps, its volume or its memory fill.

#include <algorithm>
#include <utility>

#include "alarms/catalogue.h"
#include "core/alarms.h"
#include "daemon/logging/alarm_log.h"
#include "daemon/logging/log.h"
#include "daemon/node/node_impl.h"

namespace gavel::daemon {
namespace {

constexpr std::chrono::milliseconds volume_interval{100};
constexpr std::uint64_t unwritten_weight_max = 8 * StateRhythm::weight_max;
constexpr std::uint64_t few_key_bytes = 2ULL << 20;
constexpr std::size_t few_sessions = 2'000;
constexpr std::uint64_t history_bytes_on_disk = 3 * statemachine::Limits{}.history_bytes;

StateCounts count_state(const core::Core& core, const Room& room) {
    const statemachine::Machine& machine = core.machine();
    // LMDB's size counts whole pages, which can be twice the bytes of their rows.
    return {.stored_bytes = room.state_is_in_files ? room.state_bytes : 0,
            .key_bytes = machine.key_bytes(),
            .keys = machine.key_count(),
            .versions = machine.version_count(),
            .sessions = machine.sessions().size(),
            .idempotency_keys = machine.idempotency_key_count(),
            .version_bytes = machine.version_bytes()};
}

void add_memory_to(core::Status& status, const MemoryPolicy& memory) {
    status.state_memory_bytes = memory.state_bytes();
    status.state_memory_bytes_max = memory.state_share();
    status.memory_used_bytes = memory.tightest().used;
    status.memory_limit_bytes = memory.tightest().bytes;
    core::add_alarm_of_use(status.alarms, AlarmCode::state_memory_usage, status.state_memory_bytes,
                           status.state_memory_bytes_max);
    if (auto alarm = memory.pressure_alarm()) status.alarms.push_back(*std::move(alarm));
}

}  // namespace

std::optional<Alarm> Node::Impl::alarm_of(VolumeIs volume) {
    switch (volume) {
        case VolumeIs::filling:
            return make_alarm(AlarmCode::disk_space_low);
        case VolumeIs::short_of_room:
            return make_alarm(AlarmCode::disk_space_insufficient);
        case VolumeIs::full_for_the_state:
            return make_alarm(AlarmCode::disk_full_for_state);
        case VolumeIs::full:
            return make_alarm(AlarmCode::disk_full);
        case VolumeIs::without_a_file:
            return make_alarm(AlarmCode::data_file_removed);
        case VolumeIs::roomy:
            break;
    }
    return std::nullopt;
}

Node::Impl::VolumeIs Node::Impl::judge_volume() const {
    const Room& room = disk_.room();
    // The process goes on, for it may have the last copy of the state: a backup can still be taken.
    if (room.space.lost_a_file) return VolumeIs::without_a_file;
    if (Clock::now() < full_until_) return VolumeIs::full;
    if (disk_.waits_for_room())
        return goes_on_in_its_log() ? VolumeIs::full_for_the_state : VolumeIs::full;
    // An installation that has stopped waiting may have given up.
    const bool is_undecided = installing_ && volume_ >= VolumeIs::short_of_room;
    if (room.is_short() || misses_a_snapshot() || is_undecided) return VolumeIs::short_of_room;
    return room.is_filling() || Clock::now() < filling_until_ ? VolumeIs::filling : VolumeIs::roomy;
}

// The state's reserve has to be freed before it is used, which some volumes defeat. The log's lies
// in its own file. Once room is back, the commit still takes a moment.
bool Node::Impl::goes_on_in_its_log() const {
    if (!disk_.state().cannot_use_its_reserve() && volume_ != VolumeIs::full_for_the_state)
        return false;
    return core_ && unwritten_weight() <= unwritten_weight_max &&
           !disk_.log().room_wait().is_waiting() && !disk_.log_is_nearly_full();
}

// It executes nothing, and the others go on, or may without its knowing.
bool Node::Impl::is_left_behind() const {
    if (holds_a_snapshot()) return true;
    if (!core_ || !(cannot_write() || is_jammed())) return false;
    return !core_->serves() || core_->replica().known_chosen() > core_->replica().chosen_prefix();
}

// An installation ends the core, which gives stale reads and backups. So it begins behind no write
// that may come to wait for room.
bool Node::Impl::holds_a_snapshot() const {
    return snapshot_lacks_room() ||
           (core_ && core_->snapshot_sink().is_complete() && !disk_.state_is_idle());
}

// Beside damaged files it has to fit, for no state could be loaded again.
bool Node::Impl::snapshot_lacks_room() const {
    if (!core_ || !core_->snapshot_sink().is_complete()) return false;
    const auto [rows, bytes] = core_->snapshot_sink().size();
    return disk_.waits_for_room() ||
           (disk_.state().damage() && !disk_.state().has_room_for(rows, bytes));
}

bool Node::Impl::misses_a_snapshot() const {
    return installing_ ? slot_without_room_ != 0 : globals().applied < slot_without_room_;
}

// A value stands in the state up to three times. Pages that are only written anew have a reserve of
// their own.
std::uint64_t Node::Impl::growth_to_commit() const {
    return core_ ? std::min(core_->dirty_bytes(), 3 * core_->dirty_weight()) : 0;
}

void Node::Impl::watch_volume() {
    if (Clock::now() - looked_at_ >= volume_interval) {
        looked_at_ = Clock::now();
        disk_.look_at_volume(growth_to_commit() + (disk_.state_is_idle() ? 0 : growth_committing_));
    }
    const VolumeIs before = std::exchange(volume_, judge_volume());
    if (!std::exchange(was_left_behind_, is_left_behind()) && was_left_behind_) {
        // Whoever waits here for a lock or a change would wait in vain. Another member can tell.
        clients_.fail_but_stale_reads(core::Failure::Kind::overloaded);
        clients_.cut_watchers();
    }
    // The pages that they hold may be all the room there is. Later ones hold none meanwhile, but
    // they hold up a merge in place.
    if ((volume_ == VolumeIs::full && before != volume_) || disk_.state().bars_snapshots()) {
        std::erase_if(open_backups_, [](const auto& each) { return each.expired(); });
        if (!open_backups_.empty()) {
            log::write(log::backups_aborted);
            end_backups();
        }
        if (source_.let_go()) log::write(log::snapshots_aborted);
    }
    if (volume_ == before) return;
    const log::Field free_bytes("free_bytes", disk_.room().free_bytes());
    if (const auto alarm = alarm_of(before)) log_alarm_cleared(*alarm, {free_bytes});
    if (const auto alarm = alarm_of(volume_)) log_alarm_raised(*alarm, {free_bytes});
}

// Of the commands since the latest commit began. Those of earlier runs count until their commit has
// ended, or each short run would leave more to the next start.
std::uint64_t Node::Impl::unwritten_weight() const {
    const bool commits_inherited =
        disk_.state_bytes_coming() > 0 && disk_.durable_applied() < inherited_.through;
    return core_->dirty_weight() + (commits_inherited ? inherited_.weight : 0);
}

// Only while some of the log can go soon: what it must hold it is given, come what may, or the
// member might wait for what it does not take.
bool Node::Impl::lacks_room() const {
    if (cannot_write()) return true;
    if (!core_) return false;
    // Behind a slow disk neither the next commit nor the next start may grow without end.
    const bool is_much = unwritten_weight() > unwritten_weight_max ||
                         core_->dirty_weight() > memory_.policy().for_unwritten() ||
                         (core_->dirty_bytes() > disk_.room().for_a_commit() &&
                          volume_ != VolumeIs::full_for_the_state);
    if (is_much && !disk_.state_is_idle()) return true;
    if (!disk_.log_is_nearly_full()) return false;
    const std::uint64_t durable = disk_.durable_applied();
    return core_->machine().applied() > durable || disk_.log().oldest().number <= durable;
}

// While it waits for a commit of the state it takes no values, so the log has nothing to write.
bool Node::Impl::stalls() const {
    return disk_.stalls() ||
           (lacks_room_since_ && Clock::now() - *lacks_room_since_ >= Disk::stall_time);
}

// So much waits for a disk that stalls that this member takes no more values.
bool Node::Impl::is_jammed() const {
    return (disk_.is_overloaded() || lacks_room_since_) && stalls();
}

bool Node::Impl::room_is_tight() const {
    return volume_ != VolumeIs::roomy || disk_.state_bytes() > disk_.room().map_share() / 2 ||
           options_.log_retain < StateRhythm::commands_max;
}

// Only a commit shows how large the state is: an unwritten row may replace one of any size. So the
// estimate raises alarms and starts commits, but never rejects a write or removes key history.
Room Node::Impl::expected_room() const {
    const bool commits = disk_.state_bytes_coming() > 0;
    return disk_.room().with_growth(growth_to_commit() + (commits ? growth_committing_ : 0));
}

// A commit is due when its result may start or end the rejection of writes.
bool Node::Impl::needs_state_size() const {
    if (spares_room_) return true;
    const Room& room = disk_.room();
    const Room at_most = room.with_growth(core_->dirty_bytes());
    const std::uint64_t memory = memory_.policy().state_bytes();
    const std::uint64_t share = memory_.policy().state_share();
    return at_most.is_short() != room.is_short() || at_most.fills_map() != room.fills_map() ||
           (memory < share && memory + core_->dirty_bytes() >= share);
}

void Node::Impl::tell_room() {
    if (!core_) return;
    const Room& room = disk_.room();
    memory_.observe_state(count_state(*core_, room));
    const MemoryPolicy& memory = memory_.policy();
    // The estimate rises and falls with each commit; the alarm should not.
    if (expected_room().is_short()) filling_until_ = Clock::now() + std::chrono::seconds(3);
    // The volume counts only once watch_volume() has raised its alarm.
    const bool volume_counts = volume_ != VolumeIs::roomy;
    const bool lacks_memory = memory.state_adds_to_pressure();
    const bool is_running_out = (volume_counts && room.is_short()) || lacks_memory;
    using enum core::VolumeState;
    const bool is_short = is_running_out || volume_ == VolumeIs::full_for_the_state ||
                          memory.pressure() == MemoryPolicy::Pressure::critical;
    core_->on_volume(stands_still() ? unwritable : is_short ? short_of_room : roomy);
    // The operator has set these limits, and a larger state would end this member.
    const bool has_its_share = room.fills_map() || memory.state_is_full();
    // Other programs can fill one machine's volume or memory. That must not keep all clients from
    // locks: a minority falls behind instead.
    const bool majority_is_short = is_running_out && !core_->others_can_go_on();
    // The history alone may fill a small room, and only new changes push it out. Where there is
    // nothing to delete, a refusal would be for ever.
    const bool is_only_history =
        core_->machine().key_bytes() + core_->machine().version_bytes() < few_key_bytes &&
        disk_.state_bytes() < history_bytes_on_disk &&
        core_->machine().sessions().size() < few_sessions && !lacks_memory;
    const bool spares = (has_its_share || majority_is_short) && !is_only_history;
    if (std::exchange(spares_room_, spares) != spares) core_->report_soon();
    core_->spare_room(spares);
    // As for memory, storage is low from seven eighths of the share.
    const Room soon = room.with_growth(room.state_bytes / 7);
    core_->on_low_storage(memory.state_is_nearly_full() || soon.fills_map() ||
                          (volume_counts && soon.is_short()));
    if (memory.excess_history() > 0) core_->shed_key_history(memory.excess_history());
    const bool is_held_back = lacks_room();
    core_->hold_back(is_held_back);
    core_->put_snapshots_off(holds_a_snapshot());
    const bool waits_for_a_write = is_held_back || (holds_a_snapshot() && !snapshot_lacks_room());
    if (!waits_for_a_write || cannot_write()) {
        lacks_room_since_.reset();
    } else if (!lacks_room_since_) {
        lacks_room_since_ = Clock::now();
    }
    core_->bound_open_bytes(std::min(room.for_open_values(), memory.for_open_values()));
}

void Node::Impl::add_room_to(core::Status& status) const {
    status.volume_free_bytes = disk_.room().free_bytes();
    // One commit can take the state from below the alarm's threshold to its whole share.
    const Room expected = expected_room();
    core::add_alarm_of_use(status.alarms, AlarmCode::state_size_usage,
                           expected.fills_map() ? expected.state_bytes : status.state_bytes,
                           expected.map_share());
    add_memory_to(status, memory_.policy());
    if (auto alarm = alarm_of(volume_)) status.alarms.push_back(*std::move(alarm));
    if (const auto damage = disk_.state().damage())
        status.alarms.push_back(make_alarm(AlarmCode::state_file_corrupt, {{"file", *damage}}));
    const Alarm disk_stalls = make_alarm(AlarmCode::disk_stalled);
    const Alarm snapshot_waits = make_alarm(AlarmCode::snapshot_waiting_for_disk);
    if (stalls() && !cannot_write()) status.alarms.push_back(disk_stalls);
    for (auto& view : status.members) {
        if (view.member.id == identity_.member) view.stands_still = stands_still();
    }
    if (holds_a_snapshot()) status.alarms.push_back(snapshot_waits);
    if (leaving_) return;
    if (cannot_write() || misses_a_snapshot()) {
        status.ready = false;
        status.not_ready_reason =
            alarm_message(alarm_of(std::max(volume_, VolumeIs::short_of_room)).value());
    } else if (holds_a_snapshot()) {
        status.ready = false;
        status.not_ready_reason = alarm_message(snapshot_waits);
    } else if (is_left_behind()) {
        status.ready = false;
        status.not_ready_reason = alarm_message(disk_stalls);
    }
}

}  // namespace gavel::daemon
