#include "daemon/recover/directory_consistency.h"

#include <algorithm>
#include <map>
#include <utility>

#include "api/durations.h"
#include "base/hash.h"
#include "core/membership/acquaintances.h"
#include "core/membership/roster.h"

namespace gavel::daemon {
namespace {

using statemachine::MemberNumber;
using Party = std::vector<const Witness*>;

// All of it can be read, and it holds no promise, no value and no state.
bool never_took_part(const Witness& witness) {
    const paxos::Durable& log = witness.log.durable;
    return witness.has_log() && witness.state_trouble.empty() && witness.globals.applied == 0 &&
           !log.promised && log.log.empty() && log.faulty.empty();
}

// The incarnation by which it knows that member; 0: none. What its state pins outranks what it met.
std::uint64_t known_by(const Witness& witness, MemberNumber member) {
    if (member == witness.identity.member) return witness.identity.incarnation;
    if (const auto pinned = core::recorded_incarnation(witness.globals, member)) return pinned;
    const auto met = witness.log.others.find(member);
    return met == witness.log.others.end() ? 0 : met->second.incarnation;
}

bool vouches_for(const Witness& one, const Witness& other) {
    return known_by(one, other.identity.member) == other.identity.incarnation;
}

bool differ_on(const Witness& one, const Witness& other, MemberNumber member) {
    const std::uint64_t first = known_by(one, member);
    const std::uint64_t second = known_by(other, member);
    return first != 0 && second != 0 && first != second;
}

bool are_founded_apart(const Witness& one, const Witness& other) {
    if (one.globals.founded_at != 0 && other.globals.founded_at != 0) {
        return one.globals.founded_at != other.globals.founded_at;
    }
    // A state is damaged, or too young to tell.
    const auto differ = [&](MemberNumber member) { return differ_on(one, other, member); };
    if (differ(one.identity.member) || differ(other.identity.member)) return true;
    if (vouches_for(one, other) || vouches_for(other, one)) return false;
    const auto differ_on_met = [&](const auto& met) { return differ(met.first); };
    return std::ranges::any_of(one.log.others, differ_on_met) ||
           std::ranges::any_of(other.log.others, differ_on_met);
}

// As a running member would judge the Hello of the other one's next start.
bool heard_more_of(const Witness& one, const Witness& other) {
    const auto met = one.log.others.find(other.identity.member);
    if (!other.has_log() || met == one.log.others.end() ||
        met->second.incarnation != other.identity.incarnation) {
        return false;
    }
    if (met->second.boot > other.log.marks.boot) return true;
    proto::Hello next{.boot = other.log.marks.boot + 1, .runs = other.log.marks.runs};
    next.runs.push_back({.began = other.log.writes});
    return core::find_regression(met->second, next).has_value();
}

bool is_older_self(const Witness& witness, const Witness& other) {
    return witness.identity == other.identity && witness.has_log() && other.has_log() &&
           std::pair(witness.log.writes, witness.log.marks.boot) <
               std::pair(other.log.writes, other.log.marks.boot);
}

// A copy may have been started again, and have chosen other values with its like. So it is never
// put together with a whole directory that exposes it.
bool exposes(const Witness& one, const Witness& copy) {
    return one.has_log() && one.state_trouble.empty() && !one.log.marks.diverged &&
           !never_took_part(one) && heard_more_of(one, copy);
}

std::string contradiction_of(const Witness& witness, std::span<const Witness> all) {
    const MemberNumber member = witness.identity.member;
    const std::string who = "member " + std::to_string(member);
    if (witness.log.ends_before_state)
        return "its log is an outdated copy that ends before its state";
    bool is_vouched_for = false;
    for (const Witness& other : all) {
        if (&other == &witness || !other.trouble.empty() ||
            other.identity.cluster_id != witness.identity.cluster_id) {
            continue;
        }
        if (heard_more_of(other, witness) || is_older_self(witness, other)) {
            return "it is an outdated copy: " + other.folder.string() +
                   " has seen later activity of " + who;
        }
        if (never_took_part(other)) continue;  // It may have met nothing but its like.
        if (differ_on(other, witness, member)) {
            return other.folder.string() + " has recorded " + who +
                   " with a different data directory";
        }
        is_vouched_for = is_vouched_for || vouches_for(other, witness);
    }
    if (is_vouched_for || !never_took_part(witness)) return "";
    return "it is empty, and no directory that took part in the cluster recognises it as " + who;
}

paxos::Slot highest_of(const Party& party) {
    paxos::Slot highest;
    for (const Witness* witness : party) highest = std::max(highest, witness->highest_accepted());
    return highest;
}

// The slot that a recovery from them leads to, without a gap.
paxos::Slot reach_of(const Party& party) {
    std::vector<paxos::Durable> logs;
    paxos::Slot applied;
    for (const Witness* witness : party) {
        if (!witness->log.marks.diverged) applied = std::max(applied, witness->applied());
        if (witness->has_log()) logs.push_back(witness->log.durable);
    }
    return core::carry_over(logs, applied, std::nullopt).last;
}

std::string holdings_of(const Party& party) {
    const Witness& best = **std::ranges::max_element(party, {}, &Witness::applied);
    if (!best.state_trouble.empty()) {
        return "a log up to slot " + std::to_string(highest_of(party).number) +
               ", usable only with the state of another directory";
    }
    const std::string commands =
        "the commands up to slot " + std::to_string(reach_of(party).number);
    if (best.globals.founded_at == 0)
        return commands + " of a cluster with an unknown creation time";
    return commands + " of the cluster created at " + api::format_time(best.globals.founded_at) +
           ", with a state from " + api::format_time(best.globals.time);
}

std::vector<Party> parties_among(const Party& all,
                                 bool (*go_together)(const Witness&, const Witness&)) {
    std::vector<Party> parties;
    for (const Witness* witness : all) {
        const auto own = std::ranges::find_if(parties, [&](const Party& party) {
            return std::ranges::all_of(
                party, [&](const Witness* other) { return go_together(*witness, *other); });
        });
        (own == parties.end() ? parties.emplace_back() : *own).push_back(witness);
    }
    return parties;
}

std::optional<Dispute> dispute_of_foundings(const Party& all) {
    const auto parties = parties_among(all, [](const Witness& one, const Witness& other) {
        return !are_founded_apart(one, other);
    });
    if (parties.size() < 2) return std::nullopt;
    Dispute dispute{.what = "the directories belong to " + std::to_string(parties.size()) +
                            " clusters that were bootstrapped with the same initial members; "
                            "specify the directories of only one"};
    for (const Party& party : parties) {
        Dispute::Choice choice{.directories = party, .keeps = holdings_of(party)};
        for (const Party& other : parties) {
            if (&other == &party) continue;
            choice.gives_up += (choice.gives_up.empty() ? "" : "; ") + holdings_of(other);
            choice.above = std::max(choice.above, highest_of(other).number);
        }
        dispute.choices.push_back(std::move(choice));
    }
    return dispute;
}

Dispute::Choice choice_without(const Party& all, const Party& left_out) {
    Dispute::Choice choice{.directories = all, .above = highest_of(left_out).number};
    for (const Witness* each : left_out) {
        std::erase(choice.directories, each);
        choice.gives_up +=
            (choice.gives_up.empty() ? "data found only in " : "; data found only in ") +
            each->folder.string() + ", which has commands up to slot " +
            std::to_string(each->highest_accepted().number);
    }
    choice.keeps = holdings_of(choice.directories);
    return choice;
}

// A copy that is set aside would not be used beside the directory that exposes it. So it is offered
// alone, behind all that is not set aside.
std::vector<Dispute::Choice> choices_between(const Witness* one, const Witness* other,
                                             const Party& all) {
    if (!one->is_set_aside && !other->is_set_aside)
        return {choice_without(all, {other}), choice_without(all, {one})};
    Party aside = all;
    std::erase_if(aside, [](const Witness* witness) { return !witness->is_set_aside; });
    std::vector<Dispute::Choice> choices;
    if (aside.size() < all.size()) choices.push_back(choice_without(all, aside));
    for (const Witness* copy : aside) {
        Party rest = all;
        std::erase(rest, copy);
        choices.push_back(choice_without(all, rest));
    }
    return choices;
}

std::optional<Dispute> dispute_of_copies(const Party& all) {
    for (auto one = all.begin(); one != all.end(); ++one) {
        const MemberNumber member = (*one)->identity.member;
        const auto same = std::find_if(one + 1, all.end(), [&](const Witness* other) {
            return other->identity.member == member;
        });
        if (same == all.end()) continue;
        return Dispute{.what = (*one)->folder.string() + " and " + (*same)->folder.string() +
                               " both belong to member " + std::to_string(member) +
                               "; specify only one of them",
                       .choices = choices_between(*one, *same, all)};
    }
    return std::nullopt;
}

// Of a copy that `one` exposes. A copy of an even earlier start may have run unnoticed.
bool has_run_again(const Witness& copy, const Witness& one) {
    const proto::Acquaintance& met = one.log.others.at(copy.identity.member);
    const auto& marks = copy.log.marks;
    return marks.boot >= met.boot && marks.runs.back().id != met.run;
}

// They met two runs of one number: of a member, and of a copy of it.
bool met_twins(const Witness& one, const Witness& other) {
    return std::ranges::any_of(one.log.others, [&](const auto& met) {
        const auto same = other.log.others.find(met.first);
        return same != other.log.others.end() &&
               same->second.incarnation == met.second.incarnation &&
               same->second.boot == met.second.boot && same->second.run != met.second.run;
    });
}

// They were one directory once, and each has run since.
bool are_twins(const Witness& one, const Witness& other) {
    if (one.identity != other.identity || !one.has_log() || !other.has_log()) return false;
    const auto& earlier = one.log.marks;
    const auto& later = other.log.marks;
    if (earlier.runs.empty() || earlier.boot > later.boot) return false;
    const std::uint64_t back = later.boot - earlier.boot;
    // It was copied in the middle of a run, and went on in that run.
    if (back > 0 && back <= later.runs.size() &&
        later.runs[later.runs.size() - back].began < one.log.writes)
        return true;
    return back < later.runs.size() &&
           later.runs[later.runs.size() - 1 - back].id != earlier.runs.back().id;
}

// Empty: nothing shows that. `reach` is that of the directories which are used. One of these may
// have run with the copy, so the copy is held against the directory that exposes it, too.
std::string why_histories_differ(const Witness& first, const Witness& second, paxos::Slot reach) {
    if (exposes(second, first)) {
        if (has_run_again(first, second))
            return "the first is an outdated copy that was started again";
        if (first.highest_accepted() > std::min(reach, second.highest_accepted())) {
            return "the first is an outdated copy, but has later commands";
        }
    }
    if (are_twins(first, second))
        return "one is a copy of the other, and both have run since it was copied";
    return met_twins(first, second)
               ? "one has connected to a member, and the other to a copy of that member"
               : "";
}

// Hashes by slot. After a crash the last acknowledged write may stand there only as accepted.
std::map<paxos::Slot, std::uint64_t> values_of(const Witness& witness) {
    auto values = witness.log.chosen;
    for (const auto& [slot, entry] : witness.log.durable.log) {
        values.emplace(slot, hash64(entry.proposal.value.command.view(), 0));
    }
    return values;
}

// Their logs show it: the one that went further still has the other's last value, and none differs.
bool share_a_history(const Witness& one, const Witness& other) {
    if (one.is_set_aside || other.is_set_aside || met_twins(one, other)) return false;
    if (one.identity.member == other.identity.member) return false;
    const auto first = values_of(one);
    const auto second = values_of(other);
    if (first.empty() || second.empty()) return false;
    const paxos::Slot last = std::min(first.rbegin()->first, second.rbegin()->first);
    return first.contains(last) && second.contains(last) &&
           std::ranges::all_of(first, [&](const auto& value) {
               const auto same = second.find(value.first);
               return same == second.end() || same->second == value.second;
           });
}

// Any directory may have run with a copy, and leaving the copy out would hide that. So a choice has
// several directories only where they prove that they go together. Known copies come last.
std::vector<Dispute::Choice> histories_among(Party all) {
    std::ranges::stable_sort(all, {}, &Witness::is_set_aside);
    std::vector<Dispute::Choice> choices;
    for (const Party& party : parties_among(all, share_a_history)) {
        Party others = all;
        for (const Witness* each : party) std::erase(others, each);
        choices.push_back(choice_without(all, others));
    }
    return choices;
}

std::optional<Dispute> dispute_of_histories(const Party& all) {
    Party used = all;
    std::erase_if(used, [](const Witness* witness) { return witness->is_set_aside; });
    const paxos::Slot reach = reach_of(used);
    for (const Witness* first : all) {
        for (const Witness* second : all) {
            const std::string why = why_histories_differ(*first, *second, reach);
            if (why.empty()) continue;
            return Dispute{.what = first->folder.string() + " and " + second->folder.string() +
                                   " may have different histories: " + why +
                                   "; specify the directories of only one",
                           .choices = histories_among(all)};
        }
    }
    return std::nullopt;
}

}  // namespace

void cross_examine(std::span<Witness> witnesses) {
    for (Witness& witness : witnesses) {
        if (!witness.trouble.empty()) continue;
        witness.contradiction = contradiction_of(witness, witnesses);
        witness.is_set_aside = (!witness.contradiction.empty() && never_took_part(witness)) ||
                               std::ranges::any_of(witnesses, [&](const Witness& one) {
                                   return exposes(one, witness);
                               });
    }
}

std::optional<Dispute> dispute_among(std::span<const Witness> witnesses) {
    Party heard;
    for (const Witness& witness : witnesses) {
        if (witness.trouble.empty()) heard.push_back(&witness);
    }
    for (const Witness* witness : heard) {
        if (witness->identity.cluster_id == heard.front()->identity.cluster_id) continue;
        return Dispute{.what =
                           heard.front()->folder.string() + " and " + witness->folder.string() +
                           " belong to different clusters; specify the directories of only one"};
    }
    std::erase_if(heard, [](const Witness* witness) { return never_took_part(*witness); });
    if (auto dispute = dispute_of_foundings(heard)) return dispute;
    if (auto dispute = dispute_of_histories(heard)) return dispute;
    // Last, for leaving one of two copies out could hide that there are two histories.
    return dispute_of_copies(heard);
}

}  // namespace gavel::daemon
