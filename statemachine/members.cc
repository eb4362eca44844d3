#include "statemachine/members.h"

#include <algorithm>
#include <limits>
#include <set>
#include <span>
#include <string_view>
#include <utility>

#include "base/invariant.h"
#include "statemachine/legacy/level_1.h"

namespace gavel::statemachine {
namespace {

using Reason = MembersRefused::Reason;
using MemberList = std::vector<Member>;

MemberList::iterator find(MemberList& members, MemberNumber id) {
    return std::ranges::find(members, id, &Member::id);
}

// A set in the making: the changes of one command, one after the other.
class MembersDraft {
public:
    MembersDraft(const Limits& limits, const Globals& globals)
        : limits_(limits),
          globals_(globals),
          members_(globals.epochs.back().members),
          next_(globals.next_member) {}

    using Refusal = std::optional<MembersRefused>;

    Refusal apply(const AddMember& add) {
        if (add.incarnation != 0 && std::max(add.newest_level, first_level) < globals_.level) {
            return MembersRefused{Reason::old_program};
        }
        auto first = std::ranges::find(members_, add.incarnation, &Member::incarnation);
        if (add.incarnation == 0 || first == members_.end() ||
            level_1::matches_members_in_id_order(globals_.level)) {
            first = members_.begin();
        }
        for (Member& there : std::span(first, members_.end())) {
            const bool same_place =
                there.name == add.name && there.peer_address == add.peer_address;
            const bool same_directory =
                add.incarnation != 0 && there.incarnation == add.incarnation;
            if (same_directory && !same_place) {
                return MembersRefused{Reason::registered_otherwise, there.id};
            }
            if (same_directory || (same_place && may_be_claimed(there))) return claim(there, add);
            if (there.name == add.name) return MembersRefused{Reason::name_taken, there.id};
            if (there.peer_address == add.peer_address) {
                return MembersRefused{Reason::address_taken, there.id};
            }
        }
        if (next_ == std::numeric_limits<MemberNumber>::max()) {
            return MembersRefused{Reason::ids_used_up};
        }
        members_.push_back({.id = next_,
                            .name = add.name,
                            .peer_address = add.peer_address,
                            .role = Role::learner,
                            .incarnation = add.incarnation,
                            .wants_vote = add.wants_vote});
        added_.push_back(next_++);
        return std::nullopt;
    }

    Refusal apply(const SetRole& set) {
        const auto member = find(members_, set.member);
        if (member == members_.end()) return MembersRefused{Reason::no_such_member, set.member};
        member->role = set.role;
        member->wants_vote = false;
        return std::nullopt;
    }

    Refusal apply(const RemoveMember& remove) {
        const auto member = find(members_, remove.member);
        if (member == members_.end()) return MembersRefused{Reason::no_such_member, remove.member};
        members_.erase(member);
        return std::nullopt;
    }

    Refusal apply(const SetAddress& set) {
        const auto member = find(members_, set.member);
        if (member == members_.end()) return MembersRefused{Reason::no_such_member, set.member};
        const auto there = std::ranges::find(members_, set.peer_address, &Member::peer_address);
        if (there != members_.end() && there != member) {
            return MembersRefused{Reason::address_taken, there->id};
        }
        member->peer_address = set.peer_address;
        return std::nullopt;
    }

    // What is wrong with the set as it stands now.
    Refusal objection() const {
        std::size_t voters = 0;
        std::size_t to_vote = 0;
        for (const Member& member : members_) {
            if (member.role == Role::voter) ++voters;
            if (member.role == Role::voter || member.wants_vote) ++to_vote;
        }
        if (voters == 0) return MembersRefused{Reason::no_voter_left};
        if (to_vote > limits_.voters) return MembersRefused{Reason::too_many_voters};
        if (members_.size() > limits_.members) return MembersRefused{Reason::too_many_members};
        return std::nullopt;
    }

    MemberList& members() { return members_; }
    MemberNumber next() const { return next_; }
    std::vector<MemberNumber>& added() { return added_; }

private:
    // A founder may have voted before its directory is recorded.
    bool may_be_claimed(const Member& member) const {
        if (level_1::applies(globals_.level)) return level_1::may_be_claimed(member);
        return member.incarnation == 0 && member.id >= globals_.claimable_from;
    }

    Refusal claim(Member& there, const AddMember& add) {
        there.incarnation = std::max(there.incarnation, add.incarnation);
        if (there.role == Role::learner && add.wants_vote) there.wants_vote = true;
        added_.push_back(there.id);
        return std::nullopt;
    }

    const Limits& limits_;
    const Globals& globals_;
    MemberList members_;
    MemberNumber next_;
    std::vector<MemberNumber> added_;
};

bool only_adds(const ChangeMembers& command) {
    return std::ranges::all_of(command.changes, [](const MemberChange& change) {
        return std::holds_alternative<AddMember>(change);
    });
}

// Whether the protocol has to know of it: who they are and who votes.
bool governs_alike(const MemberList& a, const MemberList& b) {
    return std::ranges::equal(a, b, [](const Member& left, const Member& right) {
        return left.id == right.id && left.role == right.role;
    });
}

// What those who watch the members are told of the step from one set to the next.
void tell(const MemberList& before, const Epoch& next, std::vector<EventBody>& events) {
    const auto event = [&](const Member& member, MemberEvent::Change change) {
        events.emplace_back(MemberEvent{.member = member.id,
                                        .name = member.name,
                                        .peer_address = member.peer_address,
                                        .change = change,
                                        .role = member.role,
                                        .epoch = next.number,
                                        .first_slot = next.first_slot});
    };
    for (const Member& member : before) {
        if (!std::ranges::binary_search(next.members, member.id, {}, &Member::id)) {
            event(member, MemberEvent::Change::removed);
        }
    }
    for (const Member& member : next.members) {
        const auto was = std::ranges::lower_bound(before, member.id, {}, &Member::id);
        if (was == before.end() || was->id != member.id) {
            event(member, MemberEvent::Change::added);
            continue;
        }
        if (was->role != member.role) event(member, MemberEvent::Change::role_changed);
        if (was->peer_address != member.peer_address) event(member, MemberEvent::Change::moved);
    }
}

// A member has one address, in whichever epoch it is looked up.
void spread_addresses(std::vector<Epoch>& epochs) {
    for (const Member& newest : epochs.back().members) {
        for (Epoch& epoch : std::span(epochs).first(epochs.size() - 1)) {
            const auto member = find(epoch.members, newest.id);
            if (member != epoch.members.end()) member->peer_address = newest.peer_address;
        }
    }
}

RemovedMember removal_of(const Member& member, Revision first_slot, const Globals& globals) {
    if (level_1::applies(globals.level)) return {member.id, member.name, first_slot};
    return {member.id, member.name, first_slot, member.peer_address, globals.elapsed};
}

bool lists(const Epoch& epoch, MemberNumber member) {
    return std::ranges::count(epoch.members, member, &Member::id) > 0;
}

bool is_in_any_epoch(const Globals& globals, MemberNumber member) {
    return std::ranges::any_of(globals.epochs,
                               [member](const Epoch& epoch) { return lists(epoch, member); });
}

void keep_newest_keys(std::vector<MemberKey>& keys, std::size_t count_max, const auto& counts) {
    while (static_cast<std::size_t>(std::ranges::count_if(keys, counts)) > count_max)
        keys.erase(std::ranges::find_if(keys, counts));
}

// The keys move to the end, so that those of the earliest removal are forgotten first.
void mark_keys_removed(std::vector<MemberKey>& keys, MemberNumber member) {
    const auto first = std::stable_partition(
        keys.begin(), keys.end(), [member](const MemberKey& key) { return key.member != member; });
    for (MemberKey& key : std::span(first, keys.end())) key.is_removed = true;
    keep_newest_keys(keys, removed_keys_max, [](const MemberKey& key) { return key.is_removed; });
}

void record_key(Globals& globals, const PinMembers::Key& used) {
    if (!is_in_any_epoch(globals, used.member)) return;
    std::vector<MemberKey>& keys = globals.member_keys;
    // This also drops the keys of members that a recovery has replaced.
    std::erase_if(keys, [&](const MemberKey& key) {
        return (key.member == used.member && key.sha256 == used.sha256) ||
               (!key.is_removed && !is_in_any_epoch(globals, key.member));
    });
    keys.push_back({used.member, used.sha256, !lists(globals.epochs.back(), used.member)});
    keep_newest_keys(keys, keys_per_member_max,
                     [&](const MemberKey& key) { return key.member == used.member; });
}

}  // namespace

std::vector<MemberKey> revoked_keys(const Globals& globals) {
    std::vector<MemberKey> revoked;
    std::set<std::string_view> in_use;
    for (const MemberKey& key : globals.member_keys) {
        if (is_in_any_epoch(globals, key.member)) {
            in_use.insert(key.sha256);
        } else if (key.is_removed) {
            revoked.push_back(key);
        }
    }
    std::erase_if(revoked, [&](const MemberKey& key) { return in_use.contains(key.sha256); });
    return revoked;
}

void Members::found(std::vector<Member> members) {
    std::ranges::sort(members, {}, &Member::id);
    globals_.next_member =
        members.empty() ? MemberNumber{1} : static_cast<MemberNumber>(members.back().id + 1);
    globals_.epochs.push_back({.number = 1, .first_slot = 1, .members = std::move(members)});
}

Outcome Members::change(Slot slot, const ChangeMembers& command, std::vector<EventBody>& events) {
    const Epoch& newest = globals_.epochs.back();
    const bool unbound = command.based_on == 0 && only_adds(command);
    if (!unbound && command.based_on != newest.number) return EpochMismatch{newest.number};

    MembersDraft draft(limits_, globals_);
    for (const MemberChange& change : command.changes) {
        const auto refusal =
            std::visit([&draft](const auto& one) { return draft.apply(one); }, change);
        if (refusal) return *refusal;
    }
    if (const auto objection = draft.objection()) return *objection;

    const MemberNumber next_member = draft.next();
    if (governs_alike(draft.members(), newest.members)) {
        // No new epoch: what is only known better is known better at once.
        const MembersChanged outcome{newest.number, newest.first_slot, std::move(draft.added())};
        const auto before =
            std::exchange(globals_.epochs.back().members, std::move(draft.members()));
        tell(before, newest, events);
        spread_addresses(globals_.epochs);
        globals_.next_member = next_member;
        return outcome;
    }
    if (globals_.epochs.size() > limits_.pending_epochs) {
        return MembersRefused{Reason::too_many_pending};
    }
    Epoch next{.number = newest.number + 1,
               .first_slot = slot.number + globals_.alpha,
               .members = std::move(draft.members())};
    for (const Member& member : newest.members) {
        if (find(next.members, member.id) != next.members.end()) continue;
        globals_.removed.push_back(removal_of(member, next.first_slot, globals_));
        mark_keys_removed(globals_.member_keys, member.id);
    }
    if (globals_.removed.size() > limits_.removed_members) {
        const auto excess = globals_.removed.size() - limits_.removed_members;
        globals_.removed.erase(globals_.removed.begin(),
                               globals_.removed.begin() + static_cast<std::ptrdiff_t>(excess));
    }
    globals_.next_member = next_member;
    tell(newest.members, next, events);
    MembersChanged outcome{next.number, next.first_slot, std::move(draft.added())};
    globals_.epochs.push_back(std::move(next));
    spread_addresses(globals_.epochs);
    return outcome;
}

void Members::pin(const PinMembers& command) {
    for (const auto& key : command.keys) record_key(globals_, key);
    for (const auto& pin : command.pins) {
        for (Epoch& epoch : globals_.epochs) {
            const auto member = find(epoch.members, pin.member);
            if (member != epoch.members.end() && member->incarnation == 0) {
                member->incarnation = pin.incarnation;
            }
        }
    }
}

void Members::forget_the_past() {
    auto& epochs = globals_.epochs;
    const auto governs_next = [&](const Epoch& after) {
        return after.first_slot <= globals_.slot.number + 1;
    };
    while (epochs.size() > 1 && governs_next(epochs[1])) epochs.erase(epochs.begin());
}

bool Members::is_gone(MemberNumber member) const {
    if (member == 0 || member >= globals_.next_member) return false;
    return !is_in_any_epoch(globals_, member);
}

const char* Members::broken_claim() const {
    const auto& epochs = globals_.epochs;
    const std::uint64_t next = globals_.slot.number + 1;
    if (epochs.empty() || epochs.front().first_slot > next) return "an epoch governs the next slot";
    if (epochs.size() > 1 && epochs[1].first_slot <= next) {
        return "what governs no open slot is forgotten";
    }
    const auto follows = [](const Epoch& before, const Epoch& after) {
        return before.number + 1 == after.number && before.first_slot < after.first_slot;
    };
    for (std::size_t i = 1; i < epochs.size(); ++i) {
        if (!follows(epochs[i - 1], epochs[i])) return "epochs follow each other";
    }
    for (const Epoch& epoch : epochs) {
        if (epoch.first_slot > globals_.slot.number + globals_.alpha) {
            return "no epoch is known beyond the window";
        }
        for (const Member& member : epoch.members) {
            if (member.id >= globals_.next_member) return "an id is given out once";
        }
    }
    return nullptr;
}

void Members::check_invariants() const {
    const char* broken = broken_claim();
    invariant(broken == nullptr, broken);
}

}  // namespace gavel::statemachine
