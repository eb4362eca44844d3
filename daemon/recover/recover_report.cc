#include "daemon/recover/recover_report.h"

#include <algorithm>
#include <chrono>
#include <nlohmann/json.hpp>

#include "api/durations.h"
#include "base/hex.h"
#include "base/text_format.h"
#include "daemon/logging/complaint.h"
#include "daemon/recover/access_report.h"
#include "daemon/recover/witness.h"
#include "statemachine/refounding.h"

namespace gavel::daemon {
namespace {

using nlohmann::json;
using paxos::Slot;
using statemachine::Epoch;
using statemachine::Member;
using statemachine::Role;

std::string slots(Slot first, Slot last) {
    if (first == last) return "slot " + std::to_string(first.number);
    return "slots " + std::to_string(first.number) + " to " + std::to_string(last.number);
}

std::string time_of(const statemachine::Globals& globals) {
    return globals.time == 0 ? "none" : api::format_time(globals.time);
}

const char* role_name(Role role) { return role == Role::voter ? "voter" : "learner"; }

// ---- One directory, to people -------------------------------------------------------------------

std::string line(const char* name, const std::string& what) {
    std::string text("    ");
    text += name;
    text.resize(std::max<std::size_t>(text.size() + 1, 15), ' ');
    return text + one_line(what) + "\n";
}

std::string epoch_text(const Epoch& epoch) {
    std::string text = "epoch " + std::to_string(epoch.number) + ", from slot " +
                       std::to_string(epoch.first_slot) + ":";
    for (const Member& member : epoch.members) {
        text += (&member == &epoch.members.front() ? " " : ", ") + std::to_string(member.id) +
                " (" + member.name + " at " + member.peer_address +
                (member.role == Role::voter ? ")" : ", learner)");
    }
    return text;
}

std::string state_text(const Witness& witness) {
    if (!witness.state_trouble.empty())
        return line("state", "unreadable: " + witness.state_trouble);
    std::string text =
        line("state", "slot " + std::to_string(witness.applied().number) + ", hash " +
                          hex(witness.hash) + ", last command at " + time_of(witness.globals));
    if (witness.survivor && witness.survivor->has_gone_back()) {
        text += line("corrupt", witness.has_log()
                                    ? "a newer state file; the log is replayed instead"
                                    : "a newer state file; only the older files are used");
    }
    if (witness.globals.founded_at != 0) {
        text += line("created", api::format_time(witness.globals.founded_at));
    }
    for (const Epoch& epoch : witness.globals.epochs) text += line("members", epoch_text(epoch));
    return text;
}

std::string log_text(const Witness& witness) {
    if (!witness.log_trouble.empty()) return line("log", "unreadable: " + witness.log_trouble);
    const auto& durable = witness.log.durable;
    const auto& ballot = durable.promised;
    const Slot accepted = witness.highest_accepted();
    std::string text =
        line("promised", "ballot " + std::to_string(ballot.number()) + " (round " +
                             std::to_string(ballot.round) + " of member " +
                             std::to_string(ballot.member.number) + ")") +
        line("committed", "up to slot " + std::to_string(durable.chosen_prefix.number)) +
        line("accepted", accepted > durable.chosen_prefix
                             ? "up to slot " + std::to_string(accepted.number) +
                                   ", not yet known to be committed"
                             : "nothing after the last committed slot") +
        line("log", "truncated up to slot " + std::to_string(durable.cut.number));
    if (!durable.faulty.empty()) {
        text += line("corrupt", count_text(durable.faulty.size(), "slot") +
                                    " in the log, starting at slot " +
                                    std::to_string(durable.faulty.begin()->number) + "");
    }
    return text;
}

std::string starts_text(const Witness& witness) {
    if (witness.can_start()) return line("can start", "yes");
    std::string why = "part of the directory is unreadable";
    if (!witness.contradiction.empty()) why = witness.contradiction + "; it counts as lost";
    if (witness.log.marks.retired) {
        why = "it was removed from its cluster at slot " +
              std::to_string(witness.log.marks.retired->number);
    }
    if (witness.log.marks.set_back) {
        why = "it is an outdated copy and lacks commands that the member accepted";
    }
    if (witness.log.marks.diverged) {
        why = "its state differed from that of the other members at slot " +
              std::to_string(witness.log.marks.diverged->number) + "; that state is not used";
    }
    return line("can start", "no: " + why);
}

std::string witness_text(const Witness& witness) {
    std::string text = one_line(witness.folder.string()) + "\n";
    if (!witness.trouble.empty()) return text + line("unreadable", witness.trouble);
    const auto& identity = witness.identity;
    const std::string starts =
        witness.has_log() ? ", started " + count_text(witness.log.marks.boot, "time") : "";
    text += line("member", std::to_string(identity.member) + " (" + identity.name + ")" + starts);
    text += line("cluster", identity.cluster_id + ", alpha " + std::to_string(identity.alpha));
    return text + state_text(witness) + log_text(witness) + starts_text(witness);
}

// ---- All of them --------------------------------------------------------------------------------

std::string sentences(const char* title, const std::vector<std::string>& list) {
    std::string text = std::string(title) + "\n";
    for (const auto& sentence : list) text += "    - " + one_line(sentence) + "\n";
    return text;
}

std::string choices_text(const DirectoryConflict& conflict) {
    std::string text;
    for (const auto& choice : conflict.choices) {
        text += text.empty() ? "Either" : "Or";
        for (const Witness* each : choice.directories)
            text += " --data-dir " + shell_quote(each->folder.string());
        text += " --above " + std::to_string(choice.above) + "\n" + line("keeps", choice.keeps) +
                line("loses", choice.gives_up) + "\n";
    }
    return text;
}

std::string verdict_text(const Report& report, const Recovery& recovery) {
    if (recovery.could_go_on) {
        const std::string skipping =
            recovery.skipped.empty() ? ""
                                     : " and --skip-slots=" + daemon::to_string(recovery.skipped);
        return "No recovery is needed: these members form a quorum. Start each with its own data "
               "directory" +
               skipping + ".\n";
    }
    const std::string missing = "Missing or unable to start: " + one_line(names_of(recovery.lost)) +
                                ".\nContinue only if they are permanently lost.\n";
    std::string text = "These members do not form a quorum. " + missing;
    if (recovery.stuck_at) {
        text = "These members form a quorum, but cannot get past slot " +
               std::to_string(recovery.stuck_at->number) +
               ", because too few of them can read it.\n" + (recovery.lost.empty() ? "" : missing);
    }
    if (recovery.has_unknown_copy) {
        text = "Do not start these members: one of the directories is an outdated copy.\n";
    }
    const auto& best = report.witnesses[recovery.best];
    return text + create_instructions(best.identity.cluster_id, *recovery.state.access());
}

std::string made_text(const Report& report, const Recovery& recovery) {
    const auto& made = *report.made;
    std::string text = created_text(report.made_in, made, recovery.base, report.lock_pause);
    text += start_instructions(report.made_in, made,
                               recovered_access(*recovery.state.access(), report.keeps_access)) +
            "    - Add the other members with gaveld --join, each with an empty data directory.\n  "
            "  - Never start the old members again. Keep their directories until you have verified "
            "the\n      new cluster.\n";
    return text;
}

// ---- To programs --------------------------------------------------------------------------------

json part_json(const Epoch& epoch) {
    json members = json::array();
    for (const Member& member : epoch.members) {
        members.push_back({{"member_id", member.id},
                           {"name", member.name},
                           {"peer_address", member.peer_address},
                           {"role", role_name(member.role)}});
    }
    return {{"epoch", epoch.number}, {"from_slot", epoch.first_slot}, {"members", members}};
}

json part_json(const Witness& witness) {
    json told{{"directory", witness.folder.string()},
              {"readable", witness.trouble.empty()},
              {"can_start", witness.can_start()}};
    if (!witness.trouble.empty()) {
        told["trouble"] = witness.trouble;
        return told;
    }
    told.update({{"member_id", witness.identity.member},
                 {"name", witness.identity.name},
                 {"cluster_id", witness.identity.cluster_id},
                 {"alpha", witness.identity.alpha}});
    if (witness.survivor && witness.survivor->has_gone_back()) told["state_went_back"] = true;
    if (!witness.contradiction.empty()) told["contradiction"] = witness.contradiction;
    if (witness.globals.founded_at != 0) {
        told["founded"] = api::format_time(witness.globals.founded_at);
    }
    if (witness.state_trouble.empty()) {
        json epochs = json::array();
        for (const Epoch& epoch : witness.globals.epochs) epochs.push_back(part_json(epoch));
        told["state"] = {{"slot", witness.applied().number},
                         {"hash", hex(witness.hash)},
                         {"time", time_of(witness.globals)},
                         {"epochs", epochs}};
    } else {
        told["state_trouble"] = witness.state_trouble;
    }
    if (witness.log_trouble.empty()) {
        const auto& durable = witness.log.durable;
        told["log"] = {{"boot", witness.log.marks.boot},
                       {"promised", durable.promised.number()},
                       {"chosen", durable.chosen_prefix.number},
                       {"accepted", witness.highest_accepted().number},
                       {"cut", durable.cut.number},
                       {"damaged", durable.faulty.size()}};
        if (witness.log.marks.retired) told["retired_at"] = witness.log.marks.retired->number;
        if (witness.log.marks.diverged) told["diverged_at"] = witness.log.marks.diverged->number;
        if (witness.log.marks.set_back) told["set_back_at_start"] = *witness.log.marks.set_back;
    } else {
        told["log_trouble"] = witness.log_trouble;
    }
    return told;
}

json part_json(const DirectoryConflict::Choice& choice) {
    json directories = json::array();
    for (const Witness* each : choice.directories) directories.push_back(each->folder.string());
    return {{"directories", directories},
            {"keeps", choice.keeps},
            {"gives_up", choice.gives_up},
            {"above", choice.above}};
}

json part_json(const Recovery& recovery, const Report& report) {
    const core::CarriedOver& carried = recovery.carried;
    const Balance balance = balance_of(recovery);
    json lost = json::array();
    for (const Member& member : recovery.lost) lost.push_back(member.id);
    json skipped = json::array();
    for (const Slot slot : recovery.skipped) skipped.push_back(slot.number);
    return {{"best", report.witnesses[recovery.best].folder.string()},
            {"needed", !recovery.could_go_on},
            {"cluster_id", report.witnesses[recovery.best].identity.cluster_id},
            {"chosen", carried.sure.number},
            {"last", carried.last.number},
            {"unsure", carried.unsure},
            {"filled", carried.filled},
            {"skipped", skipped},
            {"left", carried.left.size()},
            {"time", time_of(recovery.state.globals())},
            {"nothing_chosen_is_lost", recovery.nothing_chosen_is_lost},
            {"lost_members", lost},
            {"first_revision", recovery.base},
            {"longest_ttl_ms", longest_ttl(recovery.state)},
            {"lock_pause_ms", report.lock_pause},
            {"kept", balance.kept},
            {"lost", balance.lost}};
}

}  // namespace

std::string names_of(const std::vector<Member>& members) {
    std::string text;
    for (const Member& member : members) {
        text += (text.empty() ? "" : ", ") + std::to_string(member.id) + " (" + member.name + ")";
    }
    return text;
}

statemachine::DurationMs longest_ttl(const statemachine::Machine& state) {
    statemachine::DurationMs longest = 0;
    for (const auto& [id, session] : state.sessions()) longest = std::max(longest, session->ttl);
    return longest;
}

std::string keys_kept(const statemachine::Machine& state) {
    return count_text(state.key_count() - statemachine::left_behind(state).keys, "key");
}

std::string sessions_left_behind(const statemachine::Machine& state) {
    const auto left = statemachine::left_behind(state);
    return count_text(left.sessions, "session") + ", " + count_text(left.locks, "held lock") +
           ", " + count_text(left.places, "lock waiter") + ", " +
           count_text(left.keys, "ephemeral key") +
           ": all sessions expire, and all earlier fencing tokens become invalid";
}

Balance balance_of(const Recovery& recovery) {
    const core::CarriedOver& carried = recovery.carried;
    const auto& state = recovery.state;
    Balance balance;
    auto& [kept, lost] = balance;
    kept.push_back("every command up to slot " + std::to_string(carried.sure.number) +
                   ", all known to be committed");
    if (carried.unsure > 0) {
        kept.push_back(
            count_text(carried.unsure, "command") + " in " +
            slots(carried.sure.next(), carried.last) +
            ", accepted but not known to be committed: clients may have received a success "
            "response. A request that failed with outcome-unknown now takes effect");
    }
    if (!recovery.not_skipped.empty()) {
        kept.push_back(commands_in(recovery.not_skipped) +
                       ", despite --skip-slots: only commands that cannot be decoded are skipped");
    }
    kept.push_back(keys_kept(state));

    if (recovery.nothing_chosen_is_lost) {
        lost.emplace_back(
            "no acknowledged command: every quorum includes one of these directories");
        if (!recovery.unused_copies.empty())
            lost.back() += ", unless an outdated copy ran as a member";
    } else if (!recovery.lost.empty()) {
        lost.push_back("data known only to " + names_of(recovery.lost) +
                       ": acknowledged commands after slot " + std::to_string(carried.last.number) +
                       ". Their number is unknown; the last known command was at " +
                       time_of(state.globals()));
    }
    if (recovery.has_unknown_copy) {
        lost.push_back("data missing from one of these members: slot " +
                       std::to_string(carried.sure.number) +
                       " was committed, but too few directories have it, so one is an outdated "
                       "copy. Later commands may have been acknowledged");
    }
    for (const auto& copy : recovery.unused_copies) {
        lost.push_back("any commands that the outdated copy " + copy.string() +
                       " acknowledged, if it was ever started: its data is not used");
    }
    if (!recovery.skipped.empty()) {
        lost.push_back(commands_in(recovery.skipped) +
                       ", which this version cannot decode: skipped because of --skip-slots");
    }
    lost.push_back(sessions_left_behind(state));
    if (carried.known_chosen > carried.last) {
        lost.push_back(slots(carried.last.next(), carried.known_chosen) +
                       ": committed, but no directory has all of them");
    }
    if (!carried.left.empty()) {
        lost.push_back(
            count_text(carried.left.size(), "command") + " in " +
            slots(carried.left.front(), carried.left.back()) +
            ": the content of the preceding slot " + std::to_string(carried.last.next().number) +
            " is unknown. --fill-gaps executes them anyway, if fewer than alpha slots are missing");
    }
    if (carried.filled > 0) {
        lost.push_back(count_text(carried.filled, "slot") +
                       " with unknown content before later commands: left empty");
    }
    if (!carried.damaged.empty()) {
        lost.push_back(count_text(carried.damaged.size(), "unreadable slot") +
                       " in the logs, starting at slot " +
                       std::to_string(carried.damaged.begin()->number) +
                       ": the commands may have been committed. If you omit that directory, the "
                       "other directories' values for those slots are used, and they may be wrong");
    }
    return balance;
}

std::string text_of(const Report& report) {
    std::string text;
    for (const Witness& witness : report.witnesses) text += witness_text(witness) + "\n";
    if (const auto conflict = find_directory_conflict(report.witnesses))
        text += choices_text(*conflict);
    if (!report.recovery) return text;
    const Recovery& recovery = *report.recovery;
    const Balance balance = balance_of(recovery);
    text += "The most recent state is in " +
            one_line(report.witnesses[recovery.best].folder.string()) +
            ". Replaying the logs advances it to slot " +
            std::to_string(recovery.carried.last.number) + ".\n\n";
    text += sentences("Kept", balance.kept) + sentences("Lost", balance.lost) + "\n";
    text += access_report_text(*recovery.state.access());
    return text + (report.made ? made_text(report, recovery) : verdict_text(report, recovery));
}

std::string json_of(const Report& report) {
    json whole{{"directories", json::array()}};
    for (const Witness& witness : report.witnesses) {
        whole["directories"].push_back(part_json(witness));
    }
    if (report.recovery) {
        whole["recovery"] = part_json(*report.recovery, report);
        add_access_report(*report.recovery->state.access(), whole);
    } else {
        whole["error"] = report.recovery.error().what;
    }
    if (const auto conflict = find_directory_conflict(report.witnesses)) {
        for (const auto& choice : conflict->choices) whole["choices"].push_back(part_json(choice));
    }
    if (report.made) {
        whole["made"] = {{"directory", report.made_in.string()},
                         {"cluster_id", report.made->cluster_id},
                         {"member_id", report.made->member},
                         {"name", report.made->name},
                         {"peer_address", report.made->peer_address},
                         {"format_level", report.made->format_level}};
    }
    return whole.dump(2, ' ', false, json::error_handler_t::replace) + "\n";
}

}  // namespace gavel::daemon
