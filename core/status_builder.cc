#include "core/status_builder.h"

#include <algorithm>
#include <map>
#include <utility>

#include "proto/levels.h"
#include "statemachine/lock_pause.h"

namespace gavel::core {
namespace {

constexpr std::uint64_t silence_ms = 10'000;

// Every member reports each second. One that was added but never connected may be unable to, and
// still counts towards the quorum once it has a vote.
void add_silence_alarms(std::vector<Alarm>& alarms, const StatusSources& from) {
    const Context& context = from.context;
    for (const auto& member : context.globals().epochs.back().members) {
        const auto expected = from.peers.expected_since({member.id});
        if (member.id == context.self().number || !expected) continue;
        const auto heard = from.peers.last_contact({member.id});
        if (context.now - heard.value_or(*expected) < silence_ms) continue;
        const auto code = heard ? AlarmCode::member_unreachable : AlarmCode::member_never_connected;
        alarms.push_back(make_alarm_about(member.id, code, {{"name", member.name}}));
    }
}

void add_quota_alarms(std::vector<Alarm>& alarms, const statemachine::Machine& machine) {
    const auto check = [&](const std::string& prefix, const std::string& resource,
                           std::uint64_t used, std::optional<std::uint64_t> limit) {
        if (!limit) return;
        AlarmValues values{{"resource", resource}};
        if (!prefix.empty()) values.emplace("prefix", prefix);
        add_alarm_of_use(alarms,
                         prefix.empty() ? AlarmCode::cluster_quota_usage : AlarmCode::quota_usage,
                         used, *limit, std::move(values));
    };
    const auto& limits = machine.limits();
    for (const auto& view : machine.quotas()) {
        const std::string prefix = view.quota != nullptr ? view.quota->prefix : "";
        statemachine::QuotaBounds bounds;
        if (view.quota != nullptr) bounds = view.quota->bounds;
        if (prefix.empty()) {
            bounds = {.bytes = bounds.bytes.value_or(limits.key_bytes),
                      .keys = bounds.keys.value_or(limits.keys),
                      .sessions = bounds.sessions.value_or(limits.sessions)};
        }
        check(prefix, "bytes", view.bytes, bounds.bytes);
        check(prefix, "keys", view.keys, bounds.keys);
        check(prefix, "sessions", machine.sessions().size(), bounds.sessions);
    }
    const auto keys = machine.deduplication_use();
    add_alarm_of_use(alarms, AlarmCode::idempotency_table_usage, keys.used, keys.capacity);
}

std::vector<Alarm> collect_alarms(const StatusSources& from) {
    const Context& context = from.context;
    std::vector<Alarm> alarms;
    add_silence_alarms(alarms, from);
    add_quota_alarms(alarms, context.machine);
    for (const auto& [member, last] : from.peers.reports()) {
        if (last.report.volume == VolumeState::unwritable && context.now - last.at < silence_ms) {
            alarms.push_back(make_alarm_about(member.number, AlarmCode::member_disk_unwritable));
        }
        if (last.report.spares_room && from.peers.is_in_touch(member)) {
            alarms.push_back(make_alarm_about(member.number, AlarmCode::member_storage_full));
        }
    }
    if (const auto& faulty = context.replica.faulty(); !faulty.empty()) {
        alarms.push_back(
            make_alarm(AlarmCode::log_entry_corrupt, {{"slot", faulty.begin()->number}}));
    }
    if (auto alarm = from.upgrade.alarm(context.now, context.globals())) {
        alarms.push_back(*std::move(alarm));
    }
    if (const auto left = statemachine::lock_pause_left(context.globals()); left > 0) {
        const auto seconds = static_cast<std::uint64_t>((left + 999) / 1'000);
        alarms.push_back(make_alarm(AlarmCode::locks_paused, {{"seconds", seconds}}));
    }
    if (const auto source = from.snapshots.sink().source()) {
        alarms.push_back(make_alarm(AlarmCode::snapshot_fetching, {{"source", source->number}}));
    }
    if (const auto source = from.snapshots.sink().refused_from()) {
        alarms.push_back(make_alarm(AlarmCode::snapshot_rejected, {{"source", source->number}}));
    }
    for (const auto& [member, slot] : from.comparison.hashes().differing()) {
        alarms.push_back(
            make_alarm_about(member.number, AlarmCode::state_diverged, {{"slot", slot.number}}));
    }
    return alarms;
}

// Returns an empty text if the member is ready.
std::string why_not_ready(const StatusSources& from) {
    if (from.context.has_left()) {
        return "removed from the cluster: keep it running until it exits by itself";
    }
    if (from.context.health.shutting_down) return "shutting down";
    if (from.context.serves()) return from.snapshots.is_needed() ? "fetching a snapshot" : "";
    return from.peers.lacks_majority() ? "no leader is known: quorum lost" : "no leader is known";
}

MemberView build_member_view(const StatusSources& from, const statemachine::Member& member) {
    const Context& context = from.context;
    const paxos::MemberId id{member.id};
    const statemachine::Revision applied = context.machine.revision();
    MemberView view{.member = member,
                    .newest_level = from.upgrade.newest_of(id),
                    .marked = from.upgrade.marked_by(id)};
    if (id == context.self()) {
        view.needs_snapshot = from.snapshots.is_needed();
        view.client_address = context.config.client_address;
        view.applied = applied;
        view.lag = 0;
        view.compared = applied;
        view.durable = context.durable_slot.number;
        view.last_contact = std::chrono::milliseconds(0);
        view.version = context.config.version;
        return view;
    }
    view.needs_snapshot = from.peers.needs_snapshot(id);
    view.compared = context.revisions.revision_at(from.comparison.hashes().equal_with(id));
    if (const auto* last = from.peers.report_of(id)) {
        const auto& [report, at, lag] = *last;
        view.client_address = report.client_address;
        view.applied = report.revision();
        view.last_report = std::chrono::milliseconds(context.now - at);
        // A fresh report is compared with its own moment, or every member would lag under load.
        const bool is_fresh = context.now - at <= PeerHealth::overdue_ms;
        view.lag = is_fresh ? lag : applied - std::min(applied, report.revision());
        view.durable = report.durable;
        view.stands_still = report.volume == VolumeState::unwritable;
        view.version = proto::without_levels(report.version);
    }
    if (const auto contact = from.peers.last_contact(id)) {
        view.last_contact = std::chrono::milliseconds(context.now - *contact);
    }
    return view;
}

}  // namespace

void add_alarm_of_use(std::vector<Alarm>& alarms, AlarmCode code, std::uint64_t used,
                      std::uint64_t limit, AlarmValues values) {
    const bool full = used >= limit - limit / 20;
    if (!full && used < limit - limit / 5) return;
    if (limit == 0) return;  // Nothing may be there, and nothing is missing.
    values.insert({{"used", used}, {"limit", limit}});
    alarms.push_back({.code = code,
                      .severity = full ? AlarmSeverity::critical : AlarmSeverity::warning,
                      .values = std::move(values)});
}

Status build_status(const StatusSources& from) {
    const Context& context = from.context;
    const statemachine::Machine& machine = context.machine;
    const auto& globals = machine.globals();
    Status status{.member_id = context.self().number,
                  .role = context.term.is_established() ? "leader" : "follower",
                  .leader_id = context.heard_leader().number,
                  .ballot = context.replica.ballot().number(),
                  .chosen = context.revisions.revision_at(context.replica.chosen_prefix()),
                  .applied = globals.revision(),
                  .chosen_slot = context.replica.chosen_prefix(),
                  .applied_slot = globals.slot,
                  .epoch = globals.epochs.front().number,
                  .alpha = globals.alpha,
                  .version = context.config.version,
                  .boot = context.config.boot,
                  .not_ready_reason = why_not_ready(from),
                  .sessions = machine.sessions().size(),
                  .keys = machine.key_count(),
                  .key_bytes = machine.key_bytes(),
                  .history_floor = globals.history_floor,
                  .idempotency_keys = machine.idempotency_key_count(),
                  .idempotency_clients = machine.deduplication_use().clients,
                  .versions = machine.version_count(),
                  .version_bytes = machine.version_bytes(),
                  .versions_floor = globals.versions_floor,
                  .elections = context.replica.ballots_tried(),
                  .alarms = collect_alarms(from),
                  .epochs = globals.epochs,
                  .format_level = globals.level};
    status.compared = context.revisions.revision_at(from.comparison.compared());
    status.lacks_majority = from.peers.lacks_majority();
    status.ready = status.not_ready_reason.empty();
    // Other voters may govern the slots beyond what is executed here.
    status.settled = std::min(from.peers.settled(), globals.slot).number;

    // Each member is shown once, as the first epoch that contains it describes it.
    std::map<statemachine::MemberNumber, const statemachine::Member*> members;
    for (const auto& epoch : globals.epochs) {
        for (const auto& member : epoch.members) members.emplace(member.id, &member);
    }
    for (const auto& [id, member] : members) {
        status.members.push_back(build_member_view(from, *member));
        if (id != context.self().number) continue;
        if (member->role == statemachine::Role::learner) status.role = "learner";
        status.name = member->name;
    }
    return status;
}

}  // namespace gavel::core
