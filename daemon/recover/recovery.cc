#include "daemon/recover/recovery.h"

#include <algorithm>
#include <limits>
#include <map>
#include <utility>

#include "core/membership/bootstrap.h"
#include "core/membership/roster.h"
#include "daemon/recover/witness.h"
#include "daemon/startup/bootstrap.h"
#include "paxos/quorum.h"
#include "proto/codec.h"

namespace gavel::daemon {
namespace {

using paxos::Slot;
using statemachine::Machine;
using statemachine::Member;
using statemachine::MemberNumber;
using statemachine::Revision;

std::string shown(Slot slot) { return std::to_string(slot.number); }

// Why these cannot be put together.
std::optional<ConfigError> misfit(std::span<const Witness> witnesses) {
    if (const auto conflict = find_directory_conflict(witnesses))
        return ConfigError{conflict->what};
    std::map<Slot, const Witness*> states;
    for (const Witness& witness : witnesses) {
        if (!witness.has_state()) continue;
        const auto [equal, alone] = states.emplace(witness.applied(), &witness);
        if (!alone && equal->second->hash != witness.hash) {
            return ConfigError{equal->second->folder.string() + " and " + witness.folder.string() +
                               " have different states at slot " + shown(witness.applied()) +
                               "; determine which is correct and " + "omit the other"};
        }
    }
    return std::nullopt;
}

std::optional<Slot> chosen_differently(std::span<const Witness> witnesses) {
    std::map<Slot, std::uint64_t> seen;
    for (const Witness& witness : witnesses) {
        if (witness.log.ends_before_state)
            continue;  // What it accepted may not be what was chosen.
        for (const auto& [slot, hash] : witness.log.chosen) {
            if (seen.emplace(slot, hash).first->second != hash) return slot;
        }
    }
    return std::nullopt;
}

// The state that went furthest: from there on the fewest slots have to be known. Of equals, one
// that knows its log, too.
std::optional<std::size_t> best_of(std::span<const Witness> witnesses) {
    const auto rank = [](const Witness& one) { return std::pair(one.applied(), one.has_log()); };
    std::optional<std::size_t> best;
    for (std::size_t at = 0; at < witnesses.size(); ++at) {
        if (!witnesses[at].has_state()) continue;
        if (!best || rank(witnesses[*best]) < rank(witnesses[at])) best = at;
    }
    return best;
}

void note_epochs(const Machine& machine, std::vector<statemachine::Epoch>& epochs) {
    for (const auto& epoch : machine.globals().epochs) {
        if (std::ranges::find(epochs, epoch) == epochs.end()) epochs.push_back(epoch);
    }
}

// Looks at all commands before any is executed: an error names every slot that needs the option.
std::optional<ConfigError> skip(Recovery& recovery, const Slots& named) {
    Slots unnamed;
    Slot slot = recovery.state.slot();
    for (const paxos::Value& value : recovery.carried.values) {
        slot = slot.next();
        if (value.is_noop()) continue;
        const bool decodable = !proto::decode_slot(value).has_undecodable;
        if (named.contains(slot)) {
            (decodable ? recovery.not_skipped : recovery.skipped).insert(slot);
        } else if (!decodable) {
            unnamed.insert(slot);
        }
    }
    if (!unnamed.empty()) {
        return ConfigError{explain_undecodable(unnamed, named) + " (docs/recovery.md)"};
    }
    return std::nullopt;
}

void execute(Recovery& recovery) {
    const core::CarriedOver& carried = recovery.carried;
    Machine& machine = recovery.state;
    for (const paxos::Value& value : carried.values) {
        const Slot slot = machine.slot().next();
        if (slot > carried.sure) note_epochs(machine, recovery.epochs);
        for (const auto& entry : proto::decode_slot(value).entries)
            entry ? void(machine.apply(slot, *entry)) : machine.apply_noop(slot);
    }
    note_epochs(machine, recovery.epochs);
}

// Of every log, and not only of what is carried over: a lost message leaves a gap before a change
// that others have chosen.
std::vector<std::string> newcomers_of(std::span<const Witness> witnesses, Slot sure) {
    std::vector<std::string> addresses;
    for (const Witness& witness : witnesses) {
        if (!witness.has_log()) continue;
        const auto& log = witness.log.durable.log;
        for (auto at = log.upper_bound(sure); at != log.end(); ++at) {
            const paxos::Value& value = at->second.proposal.value;
            if (value.is_noop()) continue;
            // A change of members has a slot of its own.
            const auto entry = proto::decode_entry(value.command.view());
            if (!entry) continue;
            const auto* change = std::get_if<statemachine::ChangeMembers>(&entry->command);
            if (change == nullptr) continue;
            for (const auto& each : change->changes) {
                const auto* add = std::get_if<statemachine::AddMember>(&each);
                if (add != nullptr) addresses.push_back(add->peer_address);
            }
        }
    }
    std::ranges::sort(addresses);
    addresses.erase(std::unique(addresses.begin(), addresses.end()), addresses.end());
    return addresses;
}

// None: all are given out.
std::optional<MemberNumber> unused_number(std::span<const Witness> witnesses,
                                          const Machine& state) {
    MemberNumber highest = static_cast<MemberNumber>(state.globals().next_member - 1);
    for (const Witness& witness : witnesses) {
        highest = std::max(highest, witness.identity.member);
        if (witness.log.others.empty()) continue;
        highest = std::max(highest, witness.log.others.rbegin()->first);
    }
    // The state names one number beyond.
    if (highest + 1 >= std::numeric_limits<MemberNumber>::max()) return std::nullopt;
    return static_cast<MemberNumber>(highest + 1);
}

// Whether members that start from these directories get past the slot. What one of them knows to be
// chosen there the others learn; else a majority has to tell what it accepted.
bool get_past(std::span<const Witness> witnesses, Slot slot, const paxos::Epoch& voters) {
    paxos::Votes telling;
    for (const Witness& witness : witnesses) {
        if (!witness.can_start()) continue;
        const paxos::Durable& log = witness.log.durable;
        const auto entry = log.log.find(slot);
        const bool known = entry != log.log.end();
        if (known && (entry->second.chosen || slot <= log.chosen_prefix)) return true;
        if (!log.faulty.contains(slot)) telling.add({witness.identity.member});
    }
    return telling.is_quorum(voters);
}

std::optional<Slot> stuck_at(std::span<const Witness> witnesses, const Recovery& recovery) {
    for (const Slot slot : recovery.carried.damaged) {
        for (const auto& epoch : recovery.epochs) {
            const bool governs = epoch.first_slot <= slot.number;
            if (governs && !get_past(witnesses, slot, core::to_paxos(epoch))) return slot;
        }
    }
    return std::nullopt;
}

// A quorum has accepted the last slot that is known chosen.
bool has_unknown_copy(std::span<const Witness> witnesses, const Recovery& recovery) {
    const Slot chosen = recovery.carried.sure;
    if (recovery.epochs.front().first_slot > chosen.number) return false;
    const paxos::Epoch epoch = core::to_paxos(recovery.epochs.front());
    paxos::Votes may_have_voted;
    for (const auto voter : epoch.voters) {
        const auto denies = [&](const Witness& witness) {
            const paxos::Durable& log = witness.log.durable;
            return witness.identity.member == voter.number && witness.has_complete_log() &&
                   chosen > std::max(log.chosen_prefix, log.cut) && !log.log.contains(chosen) &&
                   !log.faulty.contains(chosen);
        };
        if (std::ranges::none_of(witnesses, denies)) may_have_voted.add(voter);
    }
    return !may_have_voted.is_quorum(epoch);
}

void judge_majorities(std::span<const Witness> witnesses, Recovery& recovery) {
    paxos::Votes able;
    paxos::Votes telling;
    for (const Witness& witness : witnesses) {
        if (witness.can_start()) able.add({witness.identity.member});
        if (witness.has_complete_log()) telling.add({witness.identity.member});
    }
    recovery.could_go_on = true;
    recovery.nothing_chosen_is_lost =
        recovery.carried.left.empty() && recovery.carried.damaged.empty() &&
        recovery.carried.filled == 0 && recovery.carried.last >= recovery.carried.known_chosen;
    for (const auto& epoch : recovery.epochs) {
        const paxos::Epoch voters = core::to_paxos(epoch);
        paxos::Votes silent;
        for (const auto voter : voters.voters) {
            if (!telling.has(voter)) silent.add(voter);
        }
        if (!able.is_quorum(voters)) recovery.could_go_on = false;
        if (silent.is_quorum(voters)) recovery.nothing_chosen_is_lost = false;
    }
    recovery.has_unknown_copy = has_unknown_copy(witnesses, recovery);
    if (recovery.has_unknown_copy) recovery.could_go_on = recovery.nothing_chosen_is_lost = false;
    if (recovery.could_go_on) recovery.stuck_at = stuck_at(witnesses, recovery);
    if (recovery.stuck_at) recovery.could_go_on = false;
    for (const Member& member : recovery.members()) {
        if (!able.has({member.id})) recovery.lost.push_back(member);
    }
}

}  // namespace

std::optional<Revision> first_revision_beyond(const Issued& issued, statemachine::TimeMs now) {
    if (std::max(issued.highest, issued.above) > revision_max - 3 * revision_gap)
        return std::nullopt;
    // Whole gaps keep the lead the same for all backups of a cluster that is ahead of the clock.
    const auto lead = [](Revision from, Revision beyond) {
        return from > beyond ? 0 : ((beyond - from) / revision_gap + 1) * revision_gap;
    };
    // A clock that is behind the state says nothing about the time that has passed since.
    const Revision highest = issued.highest + (now < issued.at ? revision_gap : 0);
    Revision base =
        core::base_at(now, 0) + lead(core::base_at(std::min(now, issued.at), 0), highest);
    if (base <= issued.above) base += lead(base, issued.above + revision_gap);
    return base <= revision_max - revision_gap ? std::optional(base) : std::nullopt;
}

std::vector<Member> Recovery::members() const {
    std::map<MemberNumber, Member> members;
    for (const auto& epoch : epochs) {
        for (const Member& member : epoch.members) members.insert_or_assign(member.id, member);
    }
    std::vector<Member> ordered;
    for (auto& [id, member] : members) ordered.push_back(std::move(member));
    return ordered;
}

Result<Recovery, ConfigError> recover_from(std::span<const Witness> witnesses, bool fill_gaps,
                                           statemachine::TimeMs now, Revision above,
                                           const Slots& named) {
    if (const auto error = misfit(witnesses)) return *error;
    const auto best = best_of(witnesses);
    for (const Witness& witness : witnesses) {
        if (!best && witness.is_in_use)
            return ConfigError{witness.folder.string() + " is in use by a gaveld; stop it first"};
    }
    if (!best) return ConfigError{"none of the directories has a readable state"};
    const Witness& chosen = witnesses[*best];

    std::vector<paxos::Durable> logs;
    for (const Witness& witness : witnesses) {
        if (witness.has_log() && !witness.is_set_aside) logs.push_back(witness.log.durable);
    }
    auto loaded = load_machine(chosen.folder, *chosen.survivor);
    if (!loaded) return loaded.error();
    // A gap that a lost message left is shorter than what may be open at once.
    const auto gap_max = fill_gaps ? std::optional(chosen.identity.alpha - 1) : std::nullopt;
    Recovery recovery{.best = *best,
                      .carried = core::carry_over(logs, chosen.applied(), gap_max),
                      .state = std::move(loaded->machine)};
    const core::CarriedOver& carried = recovery.carried;
    if (const auto slot =
            carried.contradiction ? carried.contradiction : chosen_differently(witnesses)) {
        return ConfigError{"the directories disagree on the command committed in slot " +
                           shown(*slot) + "; determine which is correct and omit the others"};
    }
    if (const auto error = skip(recovery, named)) return *error;
    execute(recovery);
    for (const Witness& witness : witnesses) {
        if (witness.is_set_aside && witness.log.durable.promised)
            recovery.unused_copies.push_back(witness.folder);
    }
    recovery.newcomers = newcomers_of(witnesses, carried.sure);

    // Each slot that is not carried over may have been full.
    const Revision highest = recovery.state.revision() + (carried.highest - recovery.state.slot()) *
                                                             statemachine::commands_per_slot_max;
    const auto base = first_revision_beyond({highest, recovery.state.globals().time, above}, now);
    const auto number = unused_number(witnesses, recovery.state);
    if (!base) return ConfigError{"no revisions are left for a new cluster"};
    if (!number) return ConfigError{"no member IDs are left for a new cluster"};
    recovery.base = *base;
    recovery.next_member = *number;
    judge_majorities(witnesses, recovery);
    return recovery;
}

}  // namespace gavel::daemon
