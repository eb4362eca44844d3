// Core: what it tells other members and operators of itself.

#include <algorithm>
#include <utility>

#include "core/alarms.h"
#include "core/core.h"
#include "core/membership/roster.h"
#include "proto/levels.h"

namespace gavel::core {
namespace {

using paxos::MemberId;
using paxos::Tick;
using statemachine::Revision;

constexpr std::uint64_t report_every_ms = 1'000;
constexpr std::uint64_t forget_after_ms = 60'000;
constexpr std::uint64_t silence_ms = 10'000;

// Each once, as the first epoch that has it says.
std::vector<statemachine::Member> members_of_window(const statemachine::Globals& globals) {
    std::map<statemachine::MemberNumber, statemachine::Member> members;
    for (const auto& epoch : globals.epochs) {
        for (const auto& member : epoch.members) members.emplace(member.id, member);
    }
    std::vector<statemachine::Member> ordered;
    for (auto& [id, member] : members) ordered.push_back(std::move(member));
    return ordered;
}

}  // namespace

void Core::report_to_others() {
    if (now_ - reported_at_ < report_every_ms) return;
    reported_at_ = now_;
    const auto everyone = replica_.membership().everyone();
    // Whoever left, or was heard once, is not remembered for ever.
    const auto left = [&](MemberId member, Tick at) {
        return now_ - at > forget_after_ms && !std::ranges::binary_search(everyone, member);
    };
    std::erase_if(reports_, [&](const auto& one) { return left(one.first, one.second.at); });
    std::erase_if(contact_, [&](const auto& one) { return left(one.first, one.second); });

    std::erase_if(expected_since_, [&](const auto& one) {
        return !std::ranges::binary_search(everyone, one.first);
    });

    const proto::MemberReport report = own_report();
    for (const MemberId member : everyone) {
        expected_since_.try_emplace(member, now_);
        if (member == config_.self) continue;
        tell_standing(member);
        send(member, report);
    }
    // One that has just left waits for this.
    for (const auto& [member, last] : reports_) {
        if (now_ - last.at <= 2 * report_every_ms && is_gone(machine_.globals(), member.number) &&
            !has_left())
            send(member, report);
    }
}

proto::MemberReport Core::own_report() const {
    return {
        .applied = machine_.applied(),
        .client_address = config_.client_address,
        .version = proto::with_levels(config_.version, config_.newest_level),
        .hashes = hashes_.latest(),
        .durable = durable_applied_,
        .lacks_room = held_back_since_.has_value() || overloaded_ || volume_ != VolumeState::roomy,
        .spares_room = spares_room_,
        .volume = volume_,
        .needs_snapshot = needs_snapshot_};
}

void Core::on(MemberId from, proto::MemberReport report) {
    if (is_behind_the_log(report)) report.needs_snapshot = true;
    const auto& first = machine_.globals().epochs.front();
    const statemachine::FormatLevel knows = proto::newest_level_in(report.version);
    if (knows < rise_.newest_of(from)) {
        hashes_.on_gone_back(from);
        comparisons_sought_ = 0;
    }
    rise_.on_report(from, knows, report.applied + 1 == first.first_slot);
    hashes_.note(from, report.hashes);
    check_for_divergence();
    const auto before = reports_.find(from);
    const bool lately = before != reports_.end() && now_ - before->second.at < report_every_ms / 2;
    const std::uint64_t lag =
        machine_.applied() - std::min<Revision>(machine_.applied(), report.applied);
    reports_[from] = {std::move(report), now_, lag};
    // One that was removed waits to hear that it is needed no more; nobody tells it by himself. Now
    // and then, for two that both were removed would answer each other without end.
    const auto everyone = replica_.membership().everyone();
    if (!lately && !std::ranges::binary_search(everyone, from)) send(from, own_report());
}

bool Core::others_can_go_on(VolumeState worst, MemberId returning) const {
    const auto& membership = replica_.membership();
    const auto& epoch = membership.epoch_of(membership.executed().next());
    paxos::Votes able;
    if (epoch.has_voter(returning)) able.add(returning);
    for (const MemberId voter : epoch.voters) {
        const auto report = reports_.find(voter);
        const bool was_heard = report != reports_.end();
        if (voter == config_.self || (was_heard && report->second.report.volume > worst)) continue;
        const Tick since = was_heard ? report->second.at : started_at_;
        if (now_ - since <= 3 * report_every_ms) able.add(voter);
    }
    return able.is_quorum(epoch);
}

bool Core::lacks_majority() const {
    if (hears_leader() || now_ - started_at_ <= overdue_ms) return false;
    const auto& membership = replica_.membership();
    const auto& epoch = membership.epoch_of(membership.executed().next());
    paxos::Votes heard;
    for (const MemberId voter : epoch.voters) {
        const auto contact = contact_.find(voter);
        const bool is_heard = contact != contact_.end() && now_ - contact->second <= overdue_ms;
        if (voter == config_.self || is_heard) heard.add(voter);
    }
    return !heard.is_quorum(epoch);
}

void Core::check_for_divergence() {
    const auto& membership = replica_.membership();
    if (const auto slot = hashes_.odd_one_out(membership.epoch_of(membership.executed().next()))) {
        turn_.diverged = slot;
    }
}

// Everybody reports each second. One that was added and never came may be one that cannot come, and
// counts all the same once it has a vote.
std::vector<Alarm> Core::alarms_of_silence() const {
    std::vector<Alarm> alarms;
    for (const auto& member : machine_.globals().epochs.back().members) {
        const auto expected = expected_since_.find({member.id});
        if (member.id == config_.self.number || expected == expected_since_.end()) continue;
        const auto heard = contact_.find({member.id});
        const Tick since = heard != contact_.end() ? heard->second : expected->second;
        if (now_ - since < silence_ms) continue;
        const AlarmCode code = heard == contact_.end() ? AlarmCode::member_never_connected
                                                       : AlarmCode::member_unreachable;
        alarms.push_back(make_alarm_about(member.id, code, {{"name", member.name}}));
    }
    return alarms;
}

std::vector<Alarm> Core::alarms() const {
    std::vector<Alarm> alarms = alarms_of_silence();
    for (auto& alarm : alarms_of_bounds()) alarms.push_back(std::move(alarm));
    for (const auto& [member, report] : reports_) {
        if (report.report.volume == VolumeState::unwritable && now_ - report.at < silence_ms) {
            alarms.push_back(make_alarm_about(member.number, AlarmCode::member_disk_unwritable));
        }
        if (report.report.spares_room && in_touch(member)) {
            alarms.push_back(make_alarm_about(member.number, AlarmCode::member_storage_full));
        }
    }
    if (const auto& faulty = replica_.faulty(); !faulty.empty()) {
        alarms.push_back(
            make_alarm(AlarmCode::log_entry_corrupt, {{"slot", faulty.begin()->number}}));
    }
    if (auto alarm = rise_.alarm(now_, machine_.globals())) alarms.push_back(*std::move(alarm));
    if (auto alarm = alarm_of_clock()) alarms.push_back(*std::move(alarm));
    if (const auto source = sink_.source()) {
        alarms.push_back(make_alarm(AlarmCode::snapshot_fetching, {{"source", source->number}}));
    }
    if (const auto source = sink_.refused_from()) {
        alarms.push_back(make_alarm(AlarmCode::snapshot_rejected, {{"source", source->number}}));
    }
    for (const auto& [member, slot] : hashes_.differing()) {
        alarms.push_back(
            make_alarm_about(member.number, AlarmCode::state_diverged, {{"slot", slot.number}}));
    }
    return alarms;
}

std::vector<Alarm> Core::alarms_of_bounds() const {
    std::vector<Alarm> alarms;
    const auto check = [&](const std::string& prefix, const std::string& resource,
                           std::uint64_t used, std::optional<std::uint64_t> limit) {
        if (!limit) return;
        AlarmValues values{{"resource", resource}};
        if (!prefix.empty()) values.emplace("prefix", prefix);
        add_alarm_of_use(alarms,
                         prefix.empty() ? AlarmCode::cluster_quota_usage : AlarmCode::quota_usage,
                         used, *limit, std::move(values));
    };
    const auto& limits = machine_.limits();
    for (const auto& view : machine_.quotas()) {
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
        check(prefix, "sessions", machine_.sessions().size(), bounds.sessions);
    }
    const auto keys = machine_.deduplication_use();
    add_alarm_of_use(alarms, AlarmCode::idempotency_table_usage, keys.used, keys.capacity);
    return alarms;
}

std::string Core::why_not_ready() const {
    if (has_left()) return "removed from the cluster: keep it running until it exits by itself";
    if (shutting_down_) return "shutting down";
    if (serves()) return needs_snapshot_ ? "fetching a snapshot" : "";
    return lacks_majority() ? "no leader is known: quorum lost" : "no leader is known";
}

MemberView Core::view_of(const statemachine::Member& member) const {
    const MemberId id{member.id};
    const Revision applied = machine_.applied();
    MemberView view{.member = member,
                    .needs_snapshot = needs_snapshot(id),
                    .newest_level = rise_.newest_of(id),
                    .marked = rise_.marked_by(id)};
    if (id == config_.self) {
        view.client_address = config_.client_address;
        view.applied = applied;
        view.lag = 0;
        view.compared = applied;
        view.durable = durable_applied_;
        view.last_contact = std::chrono::milliseconds(0);
        view.version = config_.version;
        return view;
    }
    view.compared = hashes_.equal_with(id).number;
    if (const auto found = reports_.find(id); found != reports_.end()) {
        const auto& [report, at, lag] = found->second;
        view.client_address = report.client_address;
        view.applied = report.applied;
        view.last_report = std::chrono::milliseconds(now_ - at);
        // A fresh report is compared with its own moment, or everybody would lag under load.
        view.lag = now_ - at <= overdue_ms ? lag : applied - std::min(applied, report.applied);
        view.durable = report.durable;
        view.stands_still = report.volume == VolumeState::unwritable;
        view.version = proto::without_levels(report.version);
    }
    if (const auto contact = contact_.find(id); contact != contact_.end())
        view.last_contact = std::chrono::milliseconds(now_ - contact->second);
    return view;
}

Status Core::status() const {
    const auto& globals = machine_.globals();
    Status status{.member_id = config_.self.number,
                  .role = leader_started_ ? "leader" : "follower",
                  .leader_id = leader().number,
                  .ballot = replica_.ballot().number(),
                  .chosen = replica_.chosen_prefix().number,
                  .applied = globals.applied,
                  .epoch = globals.epochs.front().number,
                  .alpha = globals.alpha,
                  .version = config_.version,
                  .boot = config_.boot,
                  .not_ready_reason = why_not_ready(),
                  .sessions = machine_.sessions().size(),
                  .keys = machine_.key_count(),
                  .key_bytes = machine_.key_bytes(),
                  .waiting = wait_count_,
                  .history_floor = globals.history_floor,
                  .idempotency_keys = machine_.idempotency_key_count(),
                  .idempotency_clients = machine_.deduplication_use().clients,
                  .versions = machine_.version_count(),
                  .version_bytes = machine_.version_bytes(),
                  .versions_floor = globals.versions_floor,
                  .elections = replica_.ballots_tried(),
                  .proposals = proposals_,
                  .reads = reads_served_,
                  .alarms = alarms(),
                  .epochs = globals.epochs,
                  .format_level = globals.level};
    status.compared = compared();
    status.lacks_majority = lacks_majority();
    status.ready = status.not_ready_reason.empty();
    // Beyond what is executed here, other voters may govern.
    status.settled = std::min(settled(), globals.applied);
    for (std::size_t kind = 0; kind < sent_.size(); ++kind) {
        status.messages_sent.emplace_back(paxos::message_names.at(kind), sent_.at(kind));
    }
    for (const auto& member : members_of_window(globals)) {
        status.members.push_back(view_of(member));
        if (member.id != config_.self.number) continue;
        if (member.role == statemachine::Role::learner) status.role = "learner";
        status.name = member.name;
    }
    return status;
}

}  // namespace gavel::core
