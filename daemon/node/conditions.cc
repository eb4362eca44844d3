#include "daemon/node/conditions.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "api/member_plan.h"
#include "base/utf8.h"
#include "base/words.h"

namespace gavel::daemon {
namespace {

constexpr std::chrono::seconds condition_interval{1};
constexpr std::chrono::seconds condition_lasts{3};
// After a start or an election, a member needs a moment to hear the leader and to say so.
constexpr std::chrono::seconds miss_counts_after{2};
// A silence that is too short for an alarm travels among the alarms all the same. Older programs
// refuse a message with a field that they do not know.
constexpr std::string_view short_silence = ") is not heard from at the moment";

bool misses_leader(const api::Status& own, const api::MemberView& view) {
    if (view.member.id != own.member_id)
        return own.leader_id != 0 && view.condition && view.condition->leader_id == 0;
    return own.leader_id == 0 && std::ranges::any_of(own.members, [](const api::MemberView& other) {
               return other.condition && other.condition->leader_id != 0;
           });
}

// Messages come only by the connection that their sender has dialled.
bool is_heard(const api::Status& own, const api::MemberView& view) {
    return view.member.id == own.member_id ||
           (view.has_dialled && view.last_contact && *view.last_contact <= api::reachable_within);
}

bool misses_member(const api::Status& own, const api::MemberView& one,
                   const api::MemberView& other) {
    if (!other.is_connected || !other.last_contact || *other.last_contact > api::reachable_within)
        return false;
    if (one.member.id == own.member_id) return !is_heard(own, other);
    return one.condition && std::ranges::count(one.condition->missed, other.member.id) > 0;
}

bool names_silence(const std::vector<std::string>& alarms, const api::MemberView& view) {
    return std::ranges::any_of(alarms, [&view](const std::string& alarm) {
        return api::tells_of_silence(alarm, view.member.id);
    });
}

void add_short_silences(const api::Status& own, std::vector<std::string>& alarms) {
    for (const api::MemberView& view : own.members) {
        if (is_heard(own, view) || names_silence(alarms, view)) continue;
        alarms.push_back("member " + std::to_string(view.member.id) + " (" + view.member.name);
        alarms.back() += short_silence;
    }
}

void read_silences(const api::Status& own, api::Condition& told) {
    for (const api::MemberView& view : own.members) {
        if (names_silence(told.alarms, view)) told.missed.push_back(view.member.id);
    }
    std::erase_if(told.alarms,
                  [](const std::string& alarm) { return alarm.ends_with(short_silence); });
}

}  // namespace

proto::Condition condition_of(const api::Status& own,
                              const std::vector<std::string>& other_alarms) {
    proto::Condition condition{.ready = own.ready,
                               .leader = own.leader_id,
                               .level = own.format_level,
                               .compared = own.compared,
                               .log_bytes = own.log_bytes,
                               .log_bytes_max = own.log_bytes_max,
                               .state_bytes = own.state_bytes,
                               .state_bytes_max = own.state_bytes_max};
    constexpr std::size_t character_bytes_max = 4;
    // Those of quotas come early, and every member has them anyway. So the last ones stay.
    std::vector<std::string>& alarms = condition.alarms = own.alarms;
    alarms.insert(alarms.end(), other_alarms.begin(), other_alarms.end());
    add_short_silences(own, alarms);
    if (alarms.size() > proto::told_alarms_max) {
        alarms.erase(alarms.begin(), alarms.end() - proto::told_alarms_max);
        alarms.front() = "it has more alarms, which its own status shows";
    }
    for (std::string& alarm : alarms) {
        // An alarm may name a file, whose name is any bytes.
        if (!valid_utf8(alarm)) alarm = "it has an alarm that only its own status shows";
        if (alarm.size() > proto::alarm_bytes_max)
            alarm = shorten(alarm, proto::alarm_bytes_max / character_bytes_max);
    }
    return condition;
}

void Conditions::hear(std::uint16_t member, proto::Condition condition, Time now) {
    std::erase_if(heard_, [now](const auto& one) { return now - one.second.at > condition_lasts; });
    std::erase_if(condition.alarms, [](const std::string& alarm) { return !valid_utf8(alarm); });
    heard_[member] = {std::move(condition), now};
}

void Conditions::add_to(api::Status& status, Time now) const {
    for (api::MemberView& view : status.members) {
        const auto heard = heard_.find(view.member.id);
        if (heard == heard_.end() || !view.is_connected || now - heard->second.at > condition_lasts)
            continue;
        const proto::Condition& told = heard->second.condition;
        view.condition = {.ready = told.ready,
                          .leader_id = told.leader,
                          .format_level = told.level,
                          .compared = told.compared,
                          .log_bytes = told.log_bytes,
                          .log_bytes_max = told.log_bytes_max,
                          .state_bytes = told.state_bytes,
                          .state_bytes_max = told.state_bytes_max,
                          .alarms = told.alarms};
        read_silences(status, *view.condition);
    }
    for (api::MemberView& view : status.members) {
        const auto since = leaderless_since_.find(view.member.id);
        view.is_cut_off = since != leaderless_since_.end() &&
                          now - since->second >= miss_counts_after && misses_leader(status, view);
        for (const api::MemberView& other : status.members) {
            if (misses_member(status, other, view)) view.unheard_by.push_back(other.member.id);
        }
    }
}

void Conditions::observe(const api::Status& own, Time now) {
    auto before = std::exchange(leaderless_since_, {});
    for (const api::MemberView& view : own.members) {
        if (misses_leader(own, view))
            leaderless_since_.insert(*before.try_emplace(view.member.id, now).first);
    }
}

bool Conditions::is_due(const api::Status& own, Time now) {
    std::vector<std::uint16_t> missed;
    for (const api::MemberView& view : own.members) {
        if (!is_heard(own, view)) missed.push_back(view.member.id);
    }
    const std::tuple news{own.ready, own.leader_id, std::move(missed)};
    if (std::exchange(told_, news) == news && now - told_at_ < condition_interval) return false;
    told_at_ = now;
    return true;
}

}  // namespace gavel::daemon
