#include "core/membership/member_plan.h"

#include <algorithm>
#include <utility>

#include "base/address.h"
#include "base/duration.h"
#include "base/invariant.h"
#include "core/membership/refusals.h"
#include "statemachine/members.h"

namespace gavel::core {
namespace {

using statemachine::Epoch;
using statemachine::Member;
using statemachine::MemberNumber;
using statemachine::Role;
using Level = PlanReason::Level;
using MemberList = std::vector<Member>;

const Member* member_in(const MemberList& members, MemberNumber id) {
    const auto at = std::ranges::find(members, id, &Member::id);
    return at != members.end() ? &*at : nullptr;
}

bool votes(const MemberList& members, MemberNumber id) {
    const auto* member = member_in(members, id);
    return member != nullptr && member->role == Role::voter;
}

std::string called(const Member& member) {
    return "member " + std::to_string(member.id) + " (" + member.name + ')';
}

std::string count(std::size_t number, std::string_view what) {
    return std::to_string(number) + ' ' + std::string(what) + (number == 1 ? "" : "s");
}

bool same_address(const std::string& one, const std::string& other) {
    const auto first = parse_address(one);
    const auto second = parse_address(other);
    return first && second && *first == *second;
}

// Whoever had it has moved away. Every release reads a port with leading zeros.
std::string unlike_the_others(const MemberList& present, const std::string& name,
                              std::string text) {
    const auto has_it = [&](const Member& other) {
        return other.name != name && other.peer_address == text;
    };
    while (std::ranges::any_of(present, has_it) && text.size() < statemachine::address_bytes_max) {
        text.insert(text.rfind(':') + 1, "0");
    }
    return text;
}

// The state machine knows where members were when they came, and compares bytes. So a member's
// address is written in the way that gives the right outcome there.
std::string address_to_record(const Status& status, const std::string& name, std::string text) {
    const MemberList& present = status.epochs.back().members;
    for (const Member& member : present) {
        if (member.name == name && same_address(member.peer_address, text))
            return member.peer_address;
    }
    for (const Member& member : present) {
        if (member.name != name && same_address(address_now(status, member), text))
            return member.peer_address;
    }
    return unlike_the_others(present, name, std::move(text));
}

// Another member's record may be ahead of a move. It gives way only to a member that is there, or
// is recorded there already.
std::string new_address_to_record(const Status& status, const Member& member, std::string text) {
    const MemberList& present = status.epochs.back().members;
    const bool is_there =
        same_address(address_now(status, member), text) || same_address(member.peer_address, text);
    for (const Member& other : present) {
        if (other.id == member.id || is_there) continue;
        if (same_address(address_now(status, other), text) ||
            same_address(other.peer_address, text)) {
            return other.peer_address;
        }
    }
    return unlike_the_others(present, member.name, std::move(text));
}

struct ChangesOf {
    const Status& status;
    const MemberList& present;

    std::vector<statemachine::MemberChange> operator()(const ReplaceVoters& wish) const {
        std::vector<statemachine::MemberChange> changes;
        for (const auto id : wish.voters) {
            if (!votes(present, id)) changes.emplace_back(statemachine::SetRole{id, Role::voter});
        }
        for (const auto& member : present) {
            const bool stays = std::ranges::find(wish.voters, member.id) != wish.voters.end();
            if (member.role == Role::voter && !stays) {
                changes.emplace_back(statemachine::RemoveMember{member.id});
            }
        }
        return changes;
    }
    std::vector<statemachine::MemberChange> operator()(statemachine::AddMember add) const {
        const auto same = std::ranges::find(present, add.name, &Member::name);
        const bool has_moved_there =
            same != present.end() && same_address(address_now(status, *same), add.peer_address);
        add.peer_address = has_moved_there ? same->peer_address
                                           : address_to_record(status, add.name, add.peer_address);
        // An operator repeats the addition of a member that has joined meanwhile. That gives no
        // vote.
        const auto founders = std::ranges::count(status.initial_cluster, '=');
        if (add.incarnation == 0 && same != present.end() && same->id > founders &&
            same->peer_address == add.peer_address &&
            (!add.wants_vote || same->wants_vote || same->role == Role::voter)) {
            add.incarnation = same->incarnation;
            add.newest_level = status.format_level;
        }
        if (add.incarnation == 0) add.newest_level = 0;
        return {add};
    }
    std::vector<statemachine::MemberChange> operator()(statemachine::SetAddress set) const {
        if (const auto* member = member_in(present, set.member)) {
            set.peer_address = new_address_to_record(status, *member, set.peer_address);
        }
        return {set};
    }
    std::vector<statemachine::MemberChange> operator()(
        const statemachine::RemoveMember& wish) const {
        const bool was_removed =
            wish.member < status.next_member && member_in(present, wish.member) == nullptr;
        if (was_removed) return {};
        return {wish};
    }
    std::vector<statemachine::MemberChange> operator()(const auto& wish) const { return {wish}; }
};

bool is_as_asked(const statemachine::AddMember& command, const statemachine::AddMember& wish) {
    return command.incarnation == wish.incarnation &&
           same_address(command.peer_address, wish.peer_address);
}

bool has_yet_to_tell(const Status& status, const MemberView& view) {
    if (view.member.id == status.member_id) return false;
    if (!view.condition) return view.newest_level != 0;  // It has reported, so it runs.
    return status.leader_id != 0 && view.condition->leader_id == 0;
}

// A member that nobody can dial gets no values, so a change of members must not count on it. A
// transfer that fails does no harm, and the asked member may be just about to dial back.
enum class Link : std::uint8_t { to_it, either_way };

PlannedMember planned(const Status& status, const Member& member, Link link = Link::to_it) {
    PlannedMember planned{.member = member};
    const auto view = std::ranges::find(status.members, member.id,
                                        [](const MemberView& each) { return each.member.id; });
    if (view != status.members.end()) {
        planned.last_contact = view->last_contact;
        planned.lag = view->lag;
        planned.stands_still = view->stands_still;
        planned.needs_snapshot = view->needs_snapshot;
        planned.is_cut_off = view->is_cut_off;
        planned.unheard_by = view->unheard_by;
        planned.has_yet_to_tell = has_yet_to_tell(status, *view);
    }
    if (member.id == status.member_id) {
        planned.last_contact = std::chrono::milliseconds(0);
        planned.lag = 0;
    }
    // A broken connection tells of a death seconds before the silence does.
    const bool is_connected =
        member.id == status.member_id ||
        (view != status.members.end() &&
         (view->is_connected || (link == Link::either_way && view->has_dialled)));
    planned.reachable = is_connected && !planned.is_cut_off && planned.last_contact &&
                        *planned.last_contact <= reachable_within;
    planned.caught_up = planned.lag && *planned.lag <= caught_up_lag_max && !planned.stands_still &&
                        !planned.needs_snapshot;
    return planned;
}

std::vector<PlannedMember> planned(const Status& status, const MemberList& members) {
    std::vector<PlannedMember> all;
    for (const auto& member : members) all.push_back(planned(status, member));
    return all;
}

bool is_live_voter(const PlannedMember& each) {
    return each.member.role == Role::voter && each.reachable && each.caught_up;
}

bool hears(const PlannedMember& one, const PlannedMember& other) {
    return std::ranges::count(other.unheard_by, one.member.id) == 0;
}

// Followers need a link only to their leader. It counts itself.
// Two members that cannot reach each other thus count together only if a third voter could lead
// both.
std::size_t following_of(const PlannedMember& leader, const std::vector<PlannedMember>& members) {
    return static_cast<std::size_t>(std::ranges::count_if(members, [&](const PlannedMember& each) {
        return is_live_voter(each) && hears(leader, each) && hears(each, leader);
    }));
}

Voters voters_of(const std::vector<PlannedMember>& members) {
    Voters voters;
    for (const auto& each : members) {
        if (each.member.role != Role::voter) continue;
        voters.ids.push_back(each.member.id);
        if (is_live_voter(each)) voters.live = std::max(voters.live, following_of(each, members));
    }
    return voters;
}

bool has_majority_but_for_links(const MemberPlan& plan) {
    return std::cmp_greater_equal(std::ranges::count_if(plan.members, is_live_voter),
                                  plan.after.quorum());
}

std::size_t live_as_told(std::vector<PlannedMember> members) {
    std::erase_if(members, [](const PlannedMember& each) { return each.has_yet_to_tell; });
    return voters_of(members).live;
}

std::string reason_not_live(const PlannedMember& each) {
    if (!each.last_contact) return called(each.member) + " has never been reached";
    if (each.is_cut_off) return called(each.member) + " cannot reach the leader";
    if (!each.reachable && *each.last_contact <= reachable_within)
        return called(each.member) + " is not connected to this member";
    if (!each.reachable) {
        return called(each.member) + " was last reached " + format_duration(*each.last_contact) +
               " ago";
    }
    if (each.stands_still) return called(each.member) + " cannot write to its disk";
    if (each.needs_snapshot) return called(each.member) + " has not installed its snapshot yet";
    if (!each.lag) return called(each.member) + " has not reported its progress";
    return called(each.member) + " is " + count(static_cast<std::size_t>(*each.lag), "command") +
           " behind; the maximum is " + std::to_string(caught_up_lag_max);
}

// Each clause begins with "; ".
std::string troubles_of_voters(const std::vector<PlannedMember>& members) {
    std::string text;
    for (const auto& each : members) {
        if (each.member.role == Role::voter && !is_live_voter(each))
            text += "; " + reason_not_live(each);
        if (is_live_voter(each) && each.has_yet_to_tell)
            text += "; " + called(each.member) +
                    " has not recently confirmed that it can reach the other members";
        for (const auto& other : members) {
            if (is_live_voter(each) && is_live_voter(other) && !hears(each, other))
                text += "; " + called(each.member) + " cannot reach " + called(other.member);
        }
    }
    return text;
}

// Says what is to be said of voters that change.
void judge_voters(const Status& status, const MemberList& present, MemberPlan& plan) {
    auto& reasons = plan.reasons;
    for (const auto& each : plan.members) {
        const bool promoted = each.member.role == Role::voter && !votes(present, each.member.id);
        if (promoted && !(each.reachable && each.caught_up)) {
            reasons.push_back(
                {Level::unsafe, "not-caught-up", reason_not_live(each), each.member.id});
        }
    }
    const auto& after = plan.after;
    const std::size_t certain = live_as_told(plan.members);
    plan.is_in_doubt = certain < after.quorum() && has_majority_but_for_links(plan);
    if (plan.is_in_doubt) plan.after.live = certain;
    if (after.live < after.quorum()) {
        const char* fit =
            plan.is_in_doubt ? "confirmed to be connected" : "reachable and caught up";
        reasons.push_back({Level::unsafe, "no-live-majority",
                           "of " + count(after.ids.size(), "voter") + ", only " +
                               std::to_string(after.live) + " would be " + fit +
                               ", but quorum is " + std::to_string(after.quorum()) +
                               troubles_of_voters(plan.members)});
    } else if (after.live == after.quorum() && after.ids.size() > 2) {
        reasons.push_back({Level::warning, "no-spare-voter",
                           "losing one more voter would break the quorum: of " +
                               count(after.ids.size(), "voter") + ", " +
                               std::to_string(after.live) + " would be reachable and caught up"});
    }
    if (after.faults_tolerated() < plan.before.faults_tolerated()) {
        reasons.push_back({Level::warning, "fewer-faults-tolerated",
                           "the cluster would tolerate the loss of " +
                               std::to_string(after.faults_tolerated()) + " instead of " +
                               count(plan.before.faults_tolerated(), "voter")});
    }
    if (after.ids.size() % 2 == 0) {
        reasons.push_back({Level::warning, "even-voters",
                           count(after.ids.size(), "voter") + " tolerate no more failures than " +
                               count(after.ids.size() - 1, "voter")});
    }
    const auto leader = status.leader_id;
    const bool leads_on = std::ranges::find(after.ids, leader) != after.ids.end();
    if (votes(present, leader) && !leads_on) {
        reasons.push_back({Level::note, "leader-leaves",
                           called(*member_in(present, leader)) +
                               " is the leader; leadership will move to another voter",
                           leader});
    }
}

void judge_wish(const Status& status, const MemberWish& wish, const MemberList& present,
                const MemberList& changed, MemberPlan& plan) {
    if (plan.before.ids != plan.after.ids) judge_voters(status, present, plan);
    const auto* add = std::get_if<statemachine::AddMember>(&wish);
    const auto votes_already = [add](const Member& member) {
        return member.name == add->name && member.role == Role::voter;
    };
    if (add != nullptr && add->wants_vote && std::ranges::none_of(present, votes_already)) {
        const auto to_vote =
            static_cast<std::size_t>(std::ranges::count_if(changed, [](const Member& member) {
                return member.role == Role::voter || member.wants_vote;
            }));
        plan.reasons.push_back({Level::note, "votes-once-caught-up",
                                add->name +
                                    " joins as a learner and is promoted automatically once it has "
                                    "caught up; the cluster will then have " +
                                    count(to_vote, "voter")});
    }
    if (changed == present) {
        plan.reasons.push_back(
            {Level::note, "nothing-to-do", "the membership is already as requested"});
    }
    const bool unsafe = std::ranges::any_of(
        plan.reasons, [](const PlanReason& reason) { return reason.level == Level::unsafe; });
    plan.verdict = unsafe ? MemberPlan::Verdict::unsafe : MemberPlan::Verdict::safe;
}

}  // namespace

bool MemberPlan::has(std::string_view code) const {
    return std::ranges::find(reasons, code, &PlanReason::code) != reasons.end();
}

MemberPlan plan_members(const Status& status, const MemberWish& wish,
                        std::optional<std::uint64_t> epoch, const statemachine::Limits& limits) {
    invariant(!status.epochs.empty(), "an epoch governs the next slot");
    const Epoch& newest = status.epochs.back();
    const MemberList& present = newest.members;

    MemberPlan plan;
    plan.command.changes = std::visit(ChangesOf{status, present}, wish);
    // A newcomer does not care what the others do meanwhile, unless it was taken for one of them.
    const auto* add = std::get_if<statemachine::AddMember>(&wish);
    const bool is_new =
        add != nullptr &&
        is_as_asked(std::get<statemachine::AddMember>(plan.command.changes.at(0)), *add);
    plan.command.based_on = epoch.value_or(is_new ? 0 : newest.number);
    plan.before = voters_of(planned(status, present));

    // The rules of the state machine, on a copy of what they are about. Which id a newcomer gets is
    // open.
    statemachine::Globals globals{.alpha = status.alpha, .epochs = status.epochs};
    globals.level = status.format_level;
    globals.claimable_from = status.claimable_from;
    globals.next_member = 1;
    for (const auto& member : present) {
        globals.next_member =
            std::max<MemberNumber>(globals.next_member, static_cast<MemberNumber>(member.id + 1));
    }
    std::vector<statemachine::EventBody> events;
    plan.expected = statemachine::Members(limits, globals)
                        .change(status.chosen_slot.next(), plan.command, events);

    if (auto* changed = std::get_if<statemachine::MembersChanged>(&plan.expected)) {
        MemberList members = globals.epochs.back().members;
        for (auto& member : members) {
            if (member_in(present, member.id) == nullptr) member.id = 0;
        }
        plan.epoch = changed->epoch;
        plan.from_slot = changed->first_slot;
        plan.members = planned(status, members);
        plan.after = voters_of(plan.members);
        judge_wish(status, wish, present, members, plan);
        return plan;
    }
    plan.verdict = MemberPlan::Verdict::impossible;
    plan.epoch = newest.number;
    plan.from_slot = newest.first_slot;
    plan.members = planned(status, present);
    plan.after = plan.before;
    if (const auto* refused = std::get_if<statemachine::MembersRefused>(&plan.expected)) {
        plan.reasons.push_back({Level::impossible, reason_code(refused->reason),
                                refusal_text(*refused), refused->member});
    } else {
        plan.reasons.push_back(
            {Level::impossible, "epoch-mismatch",
             refusal_text(std::get<statemachine::EpochMismatch>(plan.expected))});
    }
    return plan;
}

std::string address_now(const Status& status, const Member& member) {
    for (const MemberView& view : status.members) {
        if (view.member.id == member.id) return view.member.peer_address;
    }
    return member.peer_address;
}

std::optional<std::string> why_not_live(const Status& status, const Member& member) {
    const auto each = planned(status, member, Link::either_way);
    if (each.reachable && each.caught_up) return std::nullopt;
    return reason_not_live(each);
}

std::string_view to_string(MemberPlan::Verdict verdict) {
    switch (verdict) {
        case MemberPlan::Verdict::safe:
            return "safe";
        case MemberPlan::Verdict::unsafe:
            return "unsafe";
        case MemberPlan::Verdict::impossible:
            break;
    }
    return "impossible";
}

std::string_view to_string(PlanReason::Level level) {
    switch (level) {
        case Level::impossible:
            return "impossible";
        case Level::unsafe:
            return "unsafe";
        case Level::warning:
            return "warning";
        case Level::note:
            break;
    }
    return "note";
}

}  // namespace gavel::core
