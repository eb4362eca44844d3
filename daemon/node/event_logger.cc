#include "daemon/node/event_logger.h"

#include <algorithm>

#include "api/durations.h"
#include "api/numbers.h"
#include "daemon/logging/alarm_log.h"

namespace gavel::daemon {
namespace {

using statemachine::Member;

// An alarm that flaps around its threshold is logged once.
constexpr std::chrono::seconds alarm_lingers{5};
// A failed host may have held thousands of locks, whose lines would crowd out all others.
constexpr std::uint64_t expiries_logged_per_second = 20;

const Member* find_in_epoch(const statemachine::Epoch& epoch, statemachine::MemberNumber id) {
    const auto found = std::ranges::find(epoch.members, id, &Member::id);
    return found == epoch.members.end() ? nullptr : &*found;
}

std::string silent_voters(const core::Status& status) {
    std::string names;
    for (const core::MemberView& view : status.members) {
        const bool is_reachable = view.last_contact && *view.last_contact < std::chrono::seconds(2);
        if (is_reachable || view.member.role != statemachine::Role::voter) continue;
        names += (names.empty() ? "" : ",") + view.member.name;
    }
    return names;
}

// An alarm stays the same while only its numbers and its severity change.
bool is_same_alarm(const Alarm& one, const Alarm& other) {
    const auto is_same_value = [](const auto& left, const auto& right) {
        return left == right || std::holds_alternative<std::uint64_t>(left.second);
    };
    return one.code == other.code && one.member == other.member &&
           std::ranges::equal(one.values, other.values, is_same_value);
}

const char* logged_name(paxos::Role role) {
    switch (role) {
        case paxos::Role::leader:
            return "leader";
        case paxos::Role::candidate:
            return "candidate";
        case paxos::Role::follower:
            break;
    }
    return "follower";
}

const char* logged_name(core::Turn::Named::Fate fate) {
    switch (fate) {
        case core::Turn::Named::Fate::awaited:
            return "not executed yet";
        case core::Turn::Named::Fate::skipped:
            return "skipped: its command cannot be decoded";
        case core::Turn::Named::Fate::executed:
            return "not skipped: its command can be decoded and was executed";
        case core::Turn::Named::Fate::empty:
            return "nothing to skip: the slot has no command";
        case core::Turn::Named::Fate::behind:
            break;
    }
    return "nothing to skip: the state on disk is already past this slot";
}

}  // namespace

void EventLogger::log_status(const core::Status& status, Time now) {
    log_quorum(status, now);
    log_alarms(status, now);
    log_omitted_expiries(now);
}

void EventLogger::log_turn(const core::Turn& turn) {
    for (const auto& role : turn.roles) {
        write_(log::role, {{"role", logged_name(role.role)},
                           {"leader", role.leader.number},
                           {"ballot", role.ballot.number()}});
    }
    for (const auto& [slot, fate] : turn.named) {
        write_(log::slot_skipped, {{"slot", slot.number}, {"fate", logged_name(fate)}});
    }
    for (const auto& session : turn.dismissed) {
        write_(log::session_asked_to_stop, {{"session", api::session_id(session->id)},
                                            {"name", session->name},
                                            {"revision", session->dismissed},
                                            {"author", session->dismissed_by},
                                            {"reason", session->dismissed_for}});
    }
    for (const auto& event : turn.forced) {
        const auto& lock = std::get<statemachine::LockEvent>(event.body);
        const bool broken = lock.change == statemachine::LockEvent::Change::broken;
        write_(broken ? log::lock_broken : log::lock_delay_ended,
               {{"lock", lock.lock},
                {"session", api::session_id(lock.session)},
                {"token", lock.token},
                {"revision", event.revision},
                {"author", lock.author},
                {"reason", lock.comment}});
    }
}

void EventLogger::log_quorum(const core::Status& status, Time now) {
    // A joining member does not know yet who votes.
    const bool lacks_it = status.lacks_majority && !status.lacks_state;
    // It takes two observations, because a member that resumes has yet to read its messages.
    if (std::exchange(lacked_quorum_, lacks_it) && lacks_it && !quorum_lost_at_) {
        quorum_lost_at_ = now;
        write_(log::quorum_lost, {{"silent", silent_voters(status)}});
    }
    if (status.leader_id == 0 || status.lacks_majority || !quorum_lost_at_) return;
    const auto lasted = std::chrono::ceil<std::chrono::milliseconds>(now - *quorum_lost_at_);
    quorum_lost_at_.reset();
    write_(log::quorum_restored, {{"after", api::format_duration(lasted)}});
}

void EventLogger::log_members(const statemachine::Epoch& newest) {
    if (members_ && members_->number == newest.number) return;
    const auto before = std::exchange(members_, newest);
    if (!before) return;
    const auto log_change = [&](const Member& member, const log::Event& event) {
        write_(event, {{"member", member.id},
                       {"name", member.name},
                       {"epoch", newest.number},
                       {"from_slot", newest.first_slot}});
    };
    for (const Member& member : before->members) {
        if (find_in_epoch(newest, member.id) == nullptr) log_change(member, log::member_removed);
    }
    for (const Member& member : newest.members) {
        const Member* was = find_in_epoch(*before, member.id);
        const bool votes = member.role == statemachine::Role::voter;
        const bool voted = was != nullptr && was->role == statemachine::Role::voter;
        if (was == nullptr) log_change(member, log::member_added);
        if (votes != voted) log_change(member, votes ? log::member_promoted : log::member_demoted);
    }
}

void EventLogger::log_alarms(const core::Status& status, Time now) {
    for (const Alarm& alarm : status.alarms) {
        const auto seen = std::ranges::find_if(
            alarms_, [&alarm](const SeenAlarm& each) { return is_same_alarm(each.alarm, alarm); });
        if (seen != alarms_.end()) {
            *seen = {alarm, now};
        } else {
            alarms_.push_back({alarm, now});
            write_(log::alarm_raised, alarm_fields(alarm));
        }
    }
    std::erase_if(alarms_, [&](const SeenAlarm& seen) {
        if (now - seen.last_seen < alarm_lingers) return false;
        write_(log::alarm_cleared, alarm_fields(seen.alarm));
        return true;
    });
}

void EventLogger::log_expiry(const statemachine::LockEvent& lock, Time now) {
    log_omitted_expiries(now);
    if (expiries_ == 0) expiries_since_ = now;
    if (++expiries_ > expiries_logged_per_second) return;
    write_(
        log::lock_expired,
        {{"lock", lock.lock}, {"session", api::session_id(lock.session)}, {"token", lock.token}});
}

void EventLogger::log_omitted_expiries(Time now) {
    if (now - expiries_since_ < std::chrono::seconds(1)) return;
    if (expiries_ > expiries_logged_per_second)
        write_(log::locks_expired, {{"locks", expiries_ - expiries_logged_per_second}});
    expiries_ = 0;
}

}  // namespace gavel::daemon
