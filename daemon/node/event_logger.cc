#include "daemon/node/event_logger.h"

#include <algorithm>

#include "api/durations.h"
#include "api/numbers.h"
#include "daemon/logging/alarm_log.h"

namespace gavel::daemon {
namespace {

using statemachine::Member;

// A use that trembles around its bound is one alarm.
constexpr std::chrono::seconds alarm_lingers{5};
// A host that dies may have held thousands, and their lines would crowd all others out.
constexpr std::uint64_t lapses_a_second = 20;

const Member* find_in_epoch(const statemachine::Epoch& epoch, statemachine::MemberNumber id) {
    const auto found = std::ranges::find(epoch.members, id, &Member::id);
    return found == epoch.members.end() ? nullptr : &*found;
}

std::string silent_voters(const core::Status& status) {
    std::string names;
    for (const core::MemberView& view : status.members) {
        const bool is_heard = view.last_contact && *view.last_contact < std::chrono::seconds(2);
        if (is_heard || view.member.role != statemachine::Role::voter) continue;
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

}  // namespace

void Diary::note(const core::Status& status, Time now) {
    note_majority(status, now);
    note_alarms(status, now);
    close_second_of_lapses(now);
}

void Diary::note_majority(const core::Status& status, Time now) {
    // A newcomer does not know yet who votes.
    const bool lacks_it = status.lacks_majority && !status.lacks_state;
    // One that wakes from a pause has yet to read what the others have sent.
    if (std::exchange(lacked_majority_, lacks_it) && lacks_it && !majority_lost_at_) {
        majority_lost_at_ = now;
        write_(log::quorum_lost, {{"silent", silent_voters(status)}});
    }
    if (status.leader_id == 0 || status.lacks_majority || !majority_lost_at_) return;
    const auto lasted = std::chrono::ceil<std::chrono::milliseconds>(now - *majority_lost_at_);
    majority_lost_at_.reset();
    write_(log::quorum_restored, {{"after", api::format_duration(lasted)}});
}

void Diary::note_members(const statemachine::Epoch& newest) {
    if (members_ && members_->number == newest.number) return;
    const auto before = std::exchange(members_, newest);
    if (!before) return;
    const auto tell = [&](const Member& member, const log::Event& event) {
        write_(event, {{"member", member.id},
                       {"name", member.name},
                       {"epoch", newest.number},
                       {"from_slot", newest.first_slot}});
    };
    for (const Member& member : before->members) {
        if (find_in_epoch(newest, member.id) == nullptr) tell(member, log::member_removed);
    }
    for (const Member& member : newest.members) {
        const Member* was = find_in_epoch(*before, member.id);
        const bool votes = member.role == statemachine::Role::voter;
        const bool voted = was != nullptr && was->role == statemachine::Role::voter;
        if (was == nullptr) tell(member, log::member_added);
        if (votes != voted) tell(member, votes ? log::member_promoted : log::member_demoted);
    }
}

void Diary::note_alarms(const core::Status& status, Time now) {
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

void Diary::note_lapse(const statemachine::LockEvent& lock, Time now) {
    close_second_of_lapses(now);
    if (lapses_ == 0) lapses_since_ = now;
    if (++lapses_ > lapses_a_second) return;
    write_(
        log::lock_expired,
        {{"lock", lock.lock}, {"session", api::session_id(lock.session)}, {"token", lock.token}});
}

void Diary::close_second_of_lapses(Time now) {
    if (now - lapses_since_ < std::chrono::seconds(1)) return;
    if (lapses_ > lapses_a_second)
        write_(log::locks_expired, {{"locks", lapses_ - lapses_a_second}});
    lapses_ = 0;
}

}  // namespace gavel::daemon
