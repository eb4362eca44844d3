#include "daemon/node/diary.h"

#include <algorithm>

#include "api/durations.h"
#include "api/numbers.h"

namespace gavel::daemon {
namespace {

using log::Level;
using statemachine::Member;

// A use that trembles around its bound is one alarm.
constexpr std::chrono::seconds alarm_lingers{5};
// A host that dies may have held thousands, and their lines would crowd all others out.
constexpr std::uint64_t lapses_a_second = 20;

const Member* find_in_epoch(const statemachine::Epoch& epoch, statemachine::MemberNumber id) {
    const auto found = std::ranges::find(epoch.members, id, &Member::id);
    return found == epoch.members.end() ? nullptr : &*found;
}

std::string silent_voters(const api::Status& status) {
    std::string names;
    for (const api::MemberView& view : status.members) {
        const bool is_heard = view.last_contact && *view.last_contact < std::chrono::seconds(2);
        if (is_heard || view.member.role != statemachine::Role::voter) continue;
        names += (names.empty() ? "" : ",") + view.member.name;
    }
    return names;
}

// A count that changes makes no new alarm.
std::string without_count(const std::string& alarm) {
    if (alarm.starts_with("the audit has lost ")) return "the audit has lost lines";
    // The last such words, for a quota's prefix may hold any.
    std::size_t end = 0;
    for (const char* words : {" is filling up: ", " is nearly used up: "}) {
        if (const auto at = alarm.rfind(words); at != std::string::npos) end = std::max(end, at);
    }
    return end == 0 ? alarm : alarm.substr(0, end) + " is filling up";
}

}  // namespace

void Diary::note(const api::Status& status, Time now) {
    note_majority(status, now);
    note_alarms(status, now);
    close_second_of_lapses(now);
}

void Diary::note_majority(const api::Status& status, Time now) {
    // A newcomer does not know yet who votes.
    const bool lacks_it = status.lacks_majority && !status.lacks_state;
    // One that wakes from a pause has yet to read what the others have sent.
    if (std::exchange(lacked_majority_, lacks_it) && lacks_it && !majority_lost_at_) {
        majority_lost_at_ = now;
        write_(Level::error, "no majority is heard: no writes, no linearizable reads",
               {{"silent", silent_voters(status)}});
    }
    if (status.leader_id == 0 || status.lacks_majority || !majority_lost_at_) return;
    const auto lasted = std::chrono::ceil<std::chrono::milliseconds>(now - *majority_lost_at_);
    majority_lost_at_.reset();
    write_(Level::info, "the majority is back", {{"after", api::format_duration(lasted)}});
}

void Diary::note_members(const statemachine::Epoch& newest) {
    if (members_ && members_->number == newest.number) return;
    const auto before = std::exchange(members_, newest);
    if (!before) return;
    const auto tell = [&](const Member& member, std::string_view what) {
        write_(Level::info, what,
               {{"member", member.id},
                {"name", member.name},
                {"epoch", newest.number},
                {"from_slot", newest.first_slot}});
    };
    for (const Member& member : before->members) {
        if (find_in_epoch(newest, member.id) == nullptr) tell(member, "a member was removed");
    }
    for (const Member& member : newest.members) {
        const Member* was = find_in_epoch(*before, member.id);
        const bool votes = member.role == statemachine::Role::voter;
        const bool voted = was != nullptr && was->role == statemachine::Role::voter;
        if (was == nullptr) tell(member, "a member was added");
        if (votes != voted) tell(member, votes ? "a member was promoted" : "a member was demoted");
    }
}

void Diary::note_alarms(const api::Status& status, Time now) {
    for (const std::string& alarm : status.alarms) {
        if (alarms_.insert_or_assign(without_count(alarm), now).second)
            write_(Level::warning, "an alarm begins", {{"alarm", alarm}});
    }
    std::erase_if(alarms_, [&](const auto& seen) {
        if (now - seen.second < alarm_lingers) return false;
        write_(Level::info, "an alarm is over", {{"alarm", seen.first}});
        return true;
    });
}

void Diary::note_lapse(const statemachine::LockEvent& lock, Time now) {
    close_second_of_lapses(now);
    if (lapses_ == 0) lapses_since_ = now;
    if (++lapses_ > lapses_a_second) return;
    write_(
        Level::info, "a lock was lost: its session has lapsed",
        {{"lock", lock.lock}, {"session", api::session_id(lock.session)}, {"token", lock.token}});
}

void Diary::close_second_of_lapses(Time now) {
    if (now - lapses_since_ < std::chrono::seconds(1)) return;
    if (lapses_ > lapses_a_second)
        write_(Level::info, "more locks were lost so", {{"locks", lapses_ - lapses_a_second}});
    lapses_ = 0;
}

}  // namespace gavel::daemon
