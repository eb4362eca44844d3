#include "daemon/node/peer_conditions.h"

#include <algorithm>
#include <utility>

#include "alarms/queries.h"
#include "base/text_format.h"
#include "base/utf8.h"
#include "core/membership/member_plan.h"

namespace gavel::daemon {
namespace {

constexpr std::chrono::seconds condition_interval{1};
constexpr std::chrono::seconds condition_lasts{3};
// After a start or an election, a member needs a moment to hear the leader and to say so.
constexpr std::chrono::seconds miss_counts_after{2};

bool misses_leader(const core::Status& own, const core::MemberView& view) {
    if (view.member.id != own.member_id)
        return own.leader_id != 0 && view.condition && view.condition->leader_id == 0;
    return own.leader_id == 0 &&
           std::ranges::any_of(own.members, [](const core::MemberView& other) {
               return other.condition && other.condition->leader_id != 0;
           });
}

// Messages arrive only on the connection that their sender has dialled.
bool receives_from(const core::Status& own, const core::MemberView& view) {
    return view.member.id == own.member_id ||
           (view.has_dialled && view.last_contact && *view.last_contact <= core::reachable_within);
}

bool misses_member(const core::Status& own, const core::MemberView& one,
                   const core::MemberView& other) {
    if (!other.is_connected || !other.last_contact || *other.last_contact > core::reachable_within)
        return false;
    if (one.member.id == own.member_id) return !receives_from(own, other);
    return one.condition && std::ranges::count(one.condition->missed, other.member.id) > 0;
}

// A value may name a file, whose name can be any bytes.
void make_values_printable(Alarm& alarm) {
    constexpr std::size_t character_bytes_max = 4;
    for (auto& [name, value] : alarm.values) {
        auto* text = std::get_if<std::string>(&value);
        if (text == nullptr) continue;
        if (!valid_utf8(*text)) *text = "(not UTF-8)";
        if (text->size() > proto::alarm_bytes_max)
            *text = shorten(*text, proto::alarm_bytes_max / character_bytes_max);
    }
}

}  // namespace

proto::Condition condition_of(const core::Status& own, const std::vector<Alarm>& other_alarms) {
    proto::Condition condition{.ready = own.ready,
                               .leader = own.leader_id,
                               .level = own.format_level,
                               .compared = own.compared,
                               .log_bytes = own.log_bytes,
                               .log_bytes_max = own.log_bytes_max,
                               .state_bytes = own.state_bytes,
                               .state_bytes_max = own.state_bytes_max};
    // The last alarms are kept: those of quotas come early, and every member has them anyway.
    std::vector<Alarm>& alarms = condition.alarms = own.alarms;
    alarms.insert(alarms.end(), other_alarms.begin(), other_alarms.end());
    for (const core::MemberView& view : own.members) {
        const bool is_unreachable =
            !receives_from(own, view) || reports_unreachable(alarms, view.member.id);
        if (is_unreachable && condition.unreachable.size() < proto::marked_too_max)
            condition.unreachable.push_back(view.member.id);
    }
    if (alarms.size() > proto::told_alarms_max) {
        alarms.erase(alarms.begin(), alarms.end() - proto::told_alarms_max);
        alarms.front() = make_alarm(AlarmCode::more_alarms);
    }
    std::ranges::for_each(alarms, make_values_printable);
    return condition;
}

void PeerConditions::record(std::uint16_t member, proto::Condition condition, Time now) {
    std::erase_if(received_,
                  [now](const auto& one) { return now - one.second.at > condition_lasts; });
    std::ranges::for_each(condition.alarms, make_values_printable);
    received_[member] = {std::move(condition), now};
}

void PeerConditions::add_to(core::Status& status, Time now) const {
    for (core::MemberView& view : status.members) {
        const auto found = received_.find(view.member.id);
        if (found == received_.end() || !view.is_connected ||
            now - found->second.at > condition_lasts)
            continue;
        const proto::Condition& reported = found->second.condition;
        view.condition = {.ready = reported.ready,
                          .leader_id = reported.leader,
                          .format_level = reported.level,
                          .compared = reported.compared,
                          .log_bytes = reported.log_bytes,
                          .log_bytes_max = reported.log_bytes_max,
                          .state_bytes = reported.state_bytes,
                          .state_bytes_max = reported.state_bytes_max,
                          .alarms = reported.alarms,
                          .missed = reported.unreachable};
    }
    for (core::MemberView& view : status.members) {
        const auto since = leaderless_since_.find(view.member.id);
        view.is_cut_off = since != leaderless_since_.end() &&
                          now - since->second >= miss_counts_after && misses_leader(status, view);
        for (const core::MemberView& other : status.members) {
            if (misses_member(status, other, view)) view.unheard_by.push_back(other.member.id);
        }
    }
}

void PeerConditions::observe(const core::Status& own, Time now) {
    auto before = std::exchange(leaderless_since_, {});
    for (const core::MemberView& view : own.members) {
        if (misses_leader(own, view))
            leaderless_since_.insert(*before.try_emplace(view.member.id, now).first);
    }
}

bool PeerConditions::is_due(const core::Status& own, Time now) {
    std::vector<std::uint16_t> missed;
    for (const core::MemberView& view : own.members) {
        if (!receives_from(own, view)) missed.push_back(view.member.id);
    }
    const std::tuple news{own.ready, own.leader_id, std::move(missed)};
    if (std::exchange(sent_, news) == news && now - sent_at_ < condition_interval) return false;
    sent_at_ = now;
    return true;
}

}  // namespace gavel::daemon
