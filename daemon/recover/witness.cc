#include "daemon/recover/witness.h"

#include <algorithm>
#include <map>
#include <utility>

#include "api/durations.h"
#include "base/hash.h"
#include "core/membership/acquaintances.h"
#include "core/membership/carry_over.h"
#include "core/membership/roster.h"
#include "daemon/startup/bootstrap.h"

namespace gavel::daemon {
namespace {

using statemachine::MemberNumber;
using DirectoryGroup = std::vector<const Witness*>;

// The directory is fully readable, and contains no promise, value or state.
bool never_took_part(const Witness& witness) {
    const paxos::Durable& log = witness.log.durable;
    return witness.has_log() && witness.state_trouble.empty() && witness.globals.slot.number == 0 &&
           !log.promised && log.log.empty() && log.faulty.empty();
}

// Returns the incarnation that the directory has recorded for the member, or 0. The replicated
// state takes precedence over handshakes.
std::uint64_t incarnation_known_to(const Witness& witness, MemberNumber member) {
    if (member == witness.identity.member) return witness.identity.incarnation;
    if (const auto pinned = core::recorded_incarnation(witness.globals, member)) return pinned;
    const auto met = witness.log.others.find(member);
    return met == witness.log.others.end() ? 0 : met->second.incarnation;
}

bool recognises(const Witness& one, const Witness& other) {
    return incarnation_known_to(one, other.identity.member) == other.identity.incarnation;
}

bool differ_on(const Witness& one, const Witness& other, MemberNumber member) {
    const std::uint64_t first = incarnation_known_to(one, member);
    const std::uint64_t second = incarnation_known_to(other, member);
    return first != 0 && second != 0 && first != second;
}

bool are_bootstrapped_separately(const Witness& one, const Witness& other) {
    if (one.globals.founded_at != 0 && other.globals.founded_at != 0) {
        return one.globals.founded_at != other.globals.founded_at;
    }
    // One of the states is corrupt, or too new to have a creation time.
    const auto differ = [&](MemberNumber member) { return differ_on(one, other, member); };
    if (differ(one.identity.member) || differ(other.identity.member)) return true;
    if (recognises(one, other) || recognises(other, one)) return false;
    const auto differ_on_met = [&](const auto& met) { return differ(met.first); };
    return std::ranges::any_of(one.log.others, differ_on_met) ||
           std::ranges::any_of(other.log.others, differ_on_met);
}

// Applies the check that a running member would apply to the Hello of the next start of `other`.
bool has_seen_later_activity(const Witness& one, const Witness& other) {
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

bool is_older_copy(const Witness& witness, const Witness& other) {
    return witness.identity == other.identity && witness.has_log() && other.has_log() &&
           std::pair(witness.log.writes, witness.log.marks.boot) <
               std::pair(other.log.writes, other.log.marks.boot);
}

// A copy may have been started again, and may have chosen other values with other copies. It is
// therefore never combined with an intact directory that shows it to be outdated.
bool proves_outdated(const Witness& one, const Witness& copy) {
    return one.has_log() && one.state_trouble.empty() && !one.log.marks.diverged &&
           !never_took_part(one) && has_seen_later_activity(one, copy);
}

std::string contradiction_of(const Witness& witness, std::span<const Witness> all) {
    const MemberNumber member = witness.identity.member;
    const std::string who = "member " + std::to_string(member);
    if (witness.log.ends_before_state)
        return "its log is an outdated copy that ends before its state";
    bool is_recognised = false;
    for (const Witness& other : all) {
        if (&other == &witness || !other.trouble.empty() ||
            other.identity.cluster_id != witness.identity.cluster_id) {
            continue;
        }
        if (has_seen_later_activity(other, witness) || is_older_copy(witness, other)) {
            return "it is an outdated copy: " + other.folder.string() +
                   " has seen later activity of " + who;
        }
        if (never_took_part(other)) continue;  // It may have met only other empty directories.
        if (differ_on(other, witness, member)) {
            return other.folder.string() + " has recorded " + who +
                   " with a different data directory";
        }
        is_recognised = is_recognised || recognises(other, witness);
    }
    if (is_recognised || !never_took_part(witness)) return "";
    return "it is empty, and no directory that took part in the cluster recognises it as " + who;
}

paxos::Slot highest_accepted_in(const DirectoryGroup& group) {
    paxos::Slot highest;
    for (const Witness* witness : group) highest = std::max(highest, witness->highest_accepted());
    return highest;
}

// Returns the last slot that a recovery from the group reaches without a gap.
paxos::Slot last_recoverable_slot(const DirectoryGroup& group) {
    std::vector<paxos::Durable> logs;
    paxos::Slot applied;
    for (const Witness* witness : group) {
        if (!witness->log.marks.diverged) applied = std::max(applied, witness->applied());
        if (witness->has_log()) logs.push_back(witness->log.durable);
    }
    return core::carry_over(logs, applied, std::nullopt).last;
}

std::string describe_contents(const DirectoryGroup& group) {
    const Witness& best = **std::ranges::max_element(group, {}, &Witness::applied);
    if (!best.state_trouble.empty()) {
        return "a log up to slot " + std::to_string(highest_accepted_in(group).number) +
               ", usable only with the state of another directory";
    }
    const std::string commands =
        "the commands up to slot " + std::to_string(last_recoverable_slot(group).number);
    if (best.globals.founded_at == 0)
        return commands + " of a cluster with an unknown creation time";
    return commands + " of the cluster created at " + api::format_time(best.globals.founded_at) +
           ", with a state from " + api::format_time(best.globals.time);
}

std::vector<DirectoryGroup> partition_into_groups(const DirectoryGroup& all,
                                                  bool (*are_compatible)(const Witness&,
                                                                         const Witness&)) {
    std::vector<DirectoryGroup> groups;
    for (const Witness* witness : all) {
        const auto own = std::ranges::find_if(groups, [&](const DirectoryGroup& group) {
            return std::ranges::all_of(
                group, [&](const Witness* other) { return are_compatible(*witness, *other); });
        });
        (own == groups.end() ? groups.emplace_back() : *own).push_back(witness);
    }
    return groups;
}

std::optional<DirectoryConflict> find_bootstrap_conflict(const DirectoryGroup& all) {
    const auto groups = partition_into_groups(all, [](const Witness& one, const Witness& other) {
        return !are_bootstrapped_separately(one, other);
    });
    if (groups.size() < 2) return std::nullopt;
    DirectoryConflict conflict{
        .what = "the directories belong to " + std::to_string(groups.size()) +
                " clusters that were bootstrapped with the same initial members; "
                "specify the directories of only one"};
    for (const DirectoryGroup& group : groups) {
        DirectoryConflict::Choice choice{.directories = group, .keeps = describe_contents(group)};
        for (const DirectoryGroup& other : groups) {
            if (&other == &group) continue;
            choice.gives_up += (choice.gives_up.empty() ? "" : "; ") + describe_contents(other);
            choice.above = std::max(choice.above, highest_accepted_in(other).number);
        }
        conflict.choices.push_back(std::move(choice));
    }
    return conflict;
}

DirectoryConflict::Choice choice_without(const DirectoryGroup& all,
                                         const DirectoryGroup& left_out) {
    DirectoryConflict::Choice choice{.directories = all,
                                     .above = highest_accepted_in(left_out).number};
    for (const Witness* each : left_out) {
        std::erase(choice.directories, each);
        choice.gives_up +=
            (choice.gives_up.empty() ? "data found only in " : "; data found only in ") +
            each->folder.string() + ", which has commands up to slot " +
            std::to_string(each->highest_accepted().number);
    }
    choice.keeps = describe_contents(choice.directories);
    return choice;
}

// A copy that is set aside would not be used together with the directory that shows it to be
// outdated. It is therefore offered alone, after the choice of all other directories.
std::vector<DirectoryConflict::Choice> choices_between(const Witness* one, const Witness* other,
                                                       const DirectoryGroup& all) {
    if (!one->is_set_aside && !other->is_set_aside)
        return {choice_without(all, {other}), choice_without(all, {one})};
    DirectoryGroup aside = all;
    std::erase_if(aside, [](const Witness* witness) { return !witness->is_set_aside; });
    std::vector<DirectoryConflict::Choice> choices;
    if (aside.size() < all.size()) choices.push_back(choice_without(all, aside));
    for (const Witness* copy : aside) {
        DirectoryGroup rest = all;
        std::erase(rest, copy);
        choices.push_back(choice_without(all, rest));
    }
    return choices;
}

std::optional<DirectoryConflict> find_copy_conflict(const DirectoryGroup& all) {
    for (auto one = all.begin(); one != all.end(); ++one) {
        const MemberNumber member = (*one)->identity.member;
        const auto same = std::find_if(one + 1, all.end(), [&](const Witness* other) {
            return other->identity.member == member;
        });
        if (same == all.end()) continue;
        return DirectoryConflict{.what = (*one)->folder.string() + " and " +
                                         (*same)->folder.string() + " both belong to member " +
                                         std::to_string(member) + "; specify only one of them",
                                 .choices = choices_between(*one, *same, all)};
    }
    return std::nullopt;
}

// `one` must show that `copy` is outdated. A copy from an even earlier start may have run
// undetected.
bool has_run_again(const Witness& copy, const Witness& one) {
    const proto::Acquaintance& met = one.log.others.at(copy.identity.member);
    const auto& marks = copy.log.marks;
    return marks.boot >= met.boot && marks.runs.back().id != met.run;
}

// Returns whether they have met two runs with the same boot number: one of a member, and one of its
// copy.
bool met_diverged_copies(const Witness& one, const Witness& other) {
    return std::ranges::any_of(one.log.others, [&](const auto& met) {
        const auto same = other.log.others.find(met.first);
        return same != other.log.others.end() &&
               same->second.incarnation == met.second.incarnation &&
               same->second.boot == met.second.boot && same->second.run != met.second.run;
    });
}

// Returns whether one directory is a copy of the other, and both have run since.
bool are_diverged_copies(const Witness& one, const Witness& other) {
    if (one.identity != other.identity || !one.has_log() || !other.has_log()) return false;
    const auto& earlier = one.log.marks;
    const auto& later = other.log.marks;
    if (earlier.runs.empty() || earlier.boot > later.boot) return false;
    const std::uint64_t back = later.boot - earlier.boot;
    // It was copied in the middle of a run, and that run continued.
    if (back > 0 && back <= later.runs.size() &&
        later.runs[later.runs.size() - back].began < one.log.writes)
        return true;
    return back < later.runs.size() &&
           later.runs[later.runs.size() - 1 - back].id != earlier.runs.back().id;
}

// Returns an empty string if nothing shows a difference. `reach` is the last slot of the
// directories that are used. One of these may have run with the copy, so the copy is also compared
// with the directory that shows it to be outdated.
std::string why_histories_differ(const Witness& first, const Witness& second, paxos::Slot reach) {
    if (proves_outdated(second, first)) {
        if (has_run_again(first, second))
            return "the first is an outdated copy that was started again";
        if (first.highest_accepted() > std::min(reach, second.highest_accepted())) {
            return "the first is an outdated copy, but has later commands";
        }
    }
    if (are_diverged_copies(first, second))
        return "one is a copy of the other, and both have run since it was copied";
    return met_diverged_copies(first, second)
               ? "one has connected to a member, and the other to a copy of that member"
               : "";
}

// Returns the hashes of the values by slot. After a crash, the last acknowledged write may be
// recorded only as accepted.
std::map<paxos::Slot, std::uint64_t> values_of(const Witness& witness) {
    auto values = witness.log.chosen;
    for (const auto& [slot, entry] : witness.log.durable.log) {
        values.emplace(slot, hash64(entry.proposal.value.command.view(), 0));
    }
    return values;
}

// Two logs share a history if the longer one contains the other's last value, and no value differs.
bool share_a_history(const Witness& one, const Witness& other) {
    if (one.is_set_aside || other.is_set_aside || met_diverged_copies(one, other)) return false;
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

// Any directory may have run with a copy, and omitting the copy would hide that. A choice therefore
// has several directories only if they provably share a history. Known copies come last.
std::vector<DirectoryConflict::Choice> histories_among(DirectoryGroup all) {
    std::ranges::stable_sort(all, {}, &Witness::is_set_aside);
    std::vector<DirectoryConflict::Choice> choices;
    for (const DirectoryGroup& group : partition_into_groups(all, share_a_history)) {
        DirectoryGroup others = all;
        for (const Witness* each : group) std::erase(others, each);
        choices.push_back(choice_without(all, others));
    }
    return choices;
}

std::optional<DirectoryConflict> find_history_conflict(const DirectoryGroup& all) {
    DirectoryGroup used = all;
    std::erase_if(used, [](const Witness* witness) { return witness->is_set_aside; });
    const paxos::Slot reach = last_recoverable_slot(used);
    for (const Witness* first : all) {
        for (const Witness* second : all) {
            const std::string why = why_histories_differ(*first, *second, reach);
            if (why.empty()) continue;
            return DirectoryConflict{.what = first->folder.string() + " and " +
                                             second->folder.string() +
                                             " may have different histories: " + why +
                                             "; specify the directories of only one",
                                     .choices = histories_among(all)};
        }
    }
    return std::nullopt;
}

}  // namespace

Result<LoadedMachine, ConfigError> load_machine(const std::filesystem::path& folder,
                                                const persistence::Survivor& survivor) {
    const auto& identity = survivor.identity();
    LoadedMachine loaded{statemachine::Machine({}, identity.alpha, founders_of(identity))};
    auto state =
        survivor.load_state([&](statemachine::Row row) { loaded.machine.load(std::move(row)); });
    if (!state) return ConfigError{state.error().what};
    if (state->globals && !loaded.machine.finish_load(*state->globals)) {
        return ConfigError{
            folder.string() +
            ": the state on disk is corrupt: its hash or its membership epochs are invalid"};
    }
    loaded.state = std::move(*state);
    return loaded;
}

bool Witness::has_state() const {
    return trouble.empty() && state_trouble.empty() && !log.marks.diverged && !is_set_aside;
}

paxos::Slot Witness::highest_accepted() const {
    const auto& entries = log.durable.log;
    return entries.empty() ? std::max(applied(), log.durable.cut) : entries.rbegin()->first;
}

bool Witness::can_start() const { return has_complete_log() && has_state() && !log.marks.retired; }

Witness examine(const std::filesystem::path& folder) {
    Witness witness{.folder = folder};
    auto survivor = persistence::Survivor::open(folder);
    if (!survivor) {
        witness.trouble = survivor.error().what;
        witness.is_too_new = survivor.error().is_too_new;
        witness.is_in_use = survivor.error().is_in_use;
        return witness;
    }
    witness.survivor = std::move(*survivor);
    witness.identity = witness.survivor->identity();

    std::optional<persistence::Survivor::State> state;
    const auto loaded = load_machine(folder, *witness.survivor);
    if (loaded) {
        state = loaded->state;
        witness.globals = loaded->machine.globals();
        witness.hash = loaded->machine.hash();
    } else {
        witness.state_trouble = loaded.error().what;
    }
    auto log = witness.survivor->read_log(state);
    // A diverged state is not used, but these entries may advance the older state of another
    // member.
    if (log && log->marks.diverged) log = witness.survivor->read_log(std::nullopt);
    if (log) {
        witness.log = std::move(*log);
    } else {
        witness.log_trouble = log.error().what;
    }
    return witness;
}

void check_consistency(std::span<Witness> witnesses) {
    for (Witness& witness : witnesses) {
        if (!witness.trouble.empty()) continue;
        witness.contradiction = contradiction_of(witness, witnesses);
        witness.is_set_aside = (!witness.contradiction.empty() && never_took_part(witness)) ||
                               std::ranges::any_of(witnesses, [&](const Witness& one) {
                                   return proves_outdated(one, witness);
                               });
    }
}

std::optional<DirectoryConflict> find_directory_conflict(std::span<const Witness> witnesses) {
    DirectoryGroup readable;
    for (const Witness& witness : witnesses) {
        if (witness.trouble.empty()) readable.push_back(&witness);
    }
    for (const Witness* witness : readable) {
        if (witness->identity.cluster_id == readable.front()->identity.cluster_id) continue;
        return DirectoryConflict{
            .what = readable.front()->folder.string() + " and " + witness->folder.string() +
                    " belong to different clusters; specify the directories of only one"};
    }
    std::erase_if(readable, [](const Witness* witness) { return never_took_part(*witness); });
    if (auto conflict = find_bootstrap_conflict(readable)) return conflict;
    if (auto conflict = find_history_conflict(readable)) return conflict;
    // This check comes last, because omitting one of two copies could hide that there are two
    // histories.
    return find_copy_conflict(readable);
}

}  // namespace gavel::daemon
