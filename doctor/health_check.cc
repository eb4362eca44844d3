#include "doctor/health_check.h"

#include <algorithm>
#include <map>
#include <span>
#include <utility>

#include "alarms/catalogue.h"
#include "alarms/queries.h"
#include "base/invariant.h"
#include "base/words.h"

namespace gavel::doctor {
namespace {

using Level = Finding::Level;

constexpr std::uint64_t key_bytes_limit = 4ULL << 30;

std::string name_of(const auto& member) { return called(member.name, member.id); }

// Commands take digits for an id, and a dash for an option, even where they begin a name.
std::string removal_of(const auto& member) {
    const bool misleads = member.name.find_first_not_of("0123456789") == std::string::npos ||
                          member.name.starts_with('-');
    return "gavel member rm " + (misleads ? std::to_string(member.id) : member.name);
}

// There are seven voters at most.
std::size_t largest_group(std::span<const std::uint64_t> voters, const Picture& picture) {
    if (picture.apart.empty() || voters.empty()) return voters.size();
    std::vector<std::uint64_t> near_first;
    for (const std::uint64_t other : voters.subspan(1)) {
        if (!picture.apart.contains(std::minmax(voters.front(), other)))
            near_first.push_back(other);
    }
    return std::max(1 + largest_group(near_first, picture),
                    largest_group(voters.subspan(1), picture));
}

// Its own word is the latest.
bool cannot_write(std::uint64_t member, const Picture& picture) {
    if (const MemberStatus* own = picture.find(member)) return reports_unwritable_disk(own->alarms);
    return std::ranges::any_of(picture.told, [member](const MemberStatus* other) {
        return has_alarm_about(other->alarms, AlarmCode::member_disk_unwritable, member);
    });
}

// By the limit of `gavel member can-stop`, and of changes of members.
bool is_behind(const KnownMember& member, const MemberStatus* told) {
    return member.lag.value_or(0) > KnownMember::lag_limit ||
           (told != nullptr && reports_catching_up(told->alarms));
}

std::string in_turn(const std::string& first, const std::string& then) {
    return first + (first.empty() || then.empty() ? "" : " ") + then;
}

std::string with_commas(const std::vector<std::string>& names) {
    std::string text;
    for (const std::string& name : names) text += (text.empty() ? "" : ", ") + name;
    return text;
}

// Empty: all that run can vote. Other advice would send somebody to a network that is in order.
std::string advice_on_those_that_run(const Margin& margin) {
    const std::string unwritable = with_commas(margin.unwritable);
    const std::string behind = with_commas(margin.behind);
    return in_turn(unwritable.empty()
                       ? ""
                       : "First fix the disk of " + unwritable + "; see the alarms for details.",
                   behind.empty() ? ""
                                  : "Wait for " + behind +
                                        " to catch up, and do not stop any member until then.");
}

std::string advice_on_no_margin(const Margin& margin) {
    if (margin.alive == margin.voters)
        return "Add another member with gaveld --join (see membership.md).";
    const bool is_one_away =
        margin.alive + margin.unwritable.size() + margin.behind.size() < margin.voters;
    return in_turn(
        advice_on_those_that_run(margin),
        is_one_away
            ? "Start the members that are down, and check the network. Replace a permanently lost "
              "member with gavel member rm and gaveld --join (see membership.md)."
            : "");
}

std::string advice_on_alarm(AlarmCode code) { return std::string(definition_of(code).advice); }

// These alarms mark steps of a migration, and other findings explain the next step.
bool has_own_finding(AlarmCode code) {
    using enum AlarmCode;
    return code == upgrade_available || code == plaintext_allowed || code == plaintext_in_use ||
           code == anonymous_unrestricted;
}

std::string count(std::size_t number, const std::string& one) {
    return std::to_string(number) + ' ' + one + (number == 1 ? "" : "s");
}

}  // namespace

const char* to_string(Level level) {
    switch (level) {
        case Level::problem:
            return "problem";
        case Level::warning:
            return "warning";
        case Level::note:
            return "note";
    }
    return "";
}

std::string called(const std::string& name, std::uint64_t id) {
    return name.empty() ? "member " + std::to_string(id) : name;
}

const MemberStatus* Picture::find(std::uint64_t member) const {
    const auto found = std::ranges::find(told, member, &MemberStatus::id);
    return found == told.end() ? nullptr : *found;
}

Margin margin_of(const Picture& picture) {
    Margin margin;
    std::vector<std::uint64_t> running;
    for (const auto& member : picture.members) {
        if (!member.voter) continue;
        ++margin.voters;
        const MemberStatus* told = picture.find(member.id);
        if (told != nullptr && told->is_founding) continue;  // It answers, and has no vote.
        const bool is_led = picture.best != nullptr && picture.best->leader != 0;
        // To answer is not enough: it may be cut off from the others.
        const bool takes_part =
            told != nullptr && (told == picture.best || (is_led && told->leader != 0));
        const bool runs = told != nullptr || member.is_heard();
        if (runs && cannot_write(member.id, picture)) {
            margin.unwritable.push_back(name_of(member));
        } else if (runs && is_behind(member, told)) {
            margin.behind.push_back(name_of(member));
        } else if (takes_part || member.is_heard()) {
            running.push_back(member.id);
        } else if (!is_led && picture.out_of_reach.contains(member.id)) {
            ++margin.unsure;
        }
    }
    margin.quorum = margin.voters / 2 + 1;
    margin.running = running.size() + margin.unwritable.size() + margin.behind.size();
    margin.alive = largest_group(running, picture);
    // The one who told may be cut off itself, so it cannot deny the quorum.
    if (picture.alive_told)
        margin.alive = std::min(margin.alive, std::max(*picture.alive_told, margin.quorum));
    // While a leader lasts, its voters need to hear only that one.
    if (picture.best != nullptr && picture.best->leader != 0 && running.size() >= margin.quorum)
        margin.alive = std::max(margin.alive, margin.quorum);
    return margin;
}

Examination::Examination(Picture picture) : picture_(std::move(picture)) {
    invariant(picture_.best != nullptr, "somebody answered");
}

bool Examination::founding() {
    if (!std::ranges::all_of(picture_.told, &MemberStatus::is_founding)) return false;
    std::string absent;
    std::string unmet;
    for (const auto& member : picture_.members) {
        if (member.is_connected) continue;
        std::string& list = picture_.find(member.id) != nullptr ? unmet : absent;
        list += (list.empty() ? "" : ", ") + name_of(member);
    }
    std::string waiting;
    for (const MemberStatus* told : picture_.told)
        waiting += (waiting.empty() ? "" : ", ") + name_of(*told);
    add(Level::problem, "not-founded", waiting,
        (picture_.told.size() == 1
             ? "has an empty data directory and is waiting to bootstrap the cluster"
             : "have empty data directories and are waiting to bootstrap the cluster") +
            (absent.empty() && unmet.empty() ? "" : " with " + (absent.empty() ? unmet : absent)),
        (absent.empty() ? std::string("Check")
                        : "Start " + absent + " with the same --initial-cluster. Then check") +
            " the logs for rejected connections, and verify that all members can reach each "
            "other's peer addresses. If the cluster has run before, the data directory has been "
            "lost: see membership.md.");
    alarms();  // A full disk may be why it waits.
    return true;
}

void Examination::majority() {
    leader();
    margin();
    links();
}

void Examination::members() {
    lag();
    for (const MemberStatus* told : picture_.told) one_member(*told);
    alarms();
    anonymous();
    versions();
    levels();
}

void Examination::add(Finding finding) { found_.push_back(std::move(finding)); }

void Examination::add(Level level, const std::string& code, const std::string& who,
                      const std::string& what, const std::string& advice) {
    add({level, code, who, what, advice});
}

std::vector<Finding> Examination::take() {
    std::ranges::stable_sort(found_, {}, &Finding::level);
    return std::move(found_);
}

void Examination::contact() {
    for (const auto& member : picture_.members) {
        if (picture_.find(member.id) != nullptr || member.last_contact) continue;
        add(Level::problem, "never-heard-from", name_of(member),
            name_of(*picture_.best) + " has had no contact with this member since starting",
            "Start the member. If it is new, start it with gaveld --join (see membership.md)." +
                (picture_.best->leader == 0 ? ""
                                            : " If it is running, check the network to it. If it "
                                              "is no longer needed, remove it: " +
                                                  removal_of(member) + "."));
    }
}

// One who is cut off sees what one sees who is left alone.
std::string Examination::advice_on_lost_majority() const {
    const Margin margin = margin_of(picture_);
    const std::string of_running = advice_on_those_that_run(margin);
    if (!of_running.empty() && margin.running == margin.voters)
        return in_turn(of_running, picture_.apart.empty() ? "" : "Then check the network.");
    // A majority that runs needs no recovery.
    if (!of_running.empty() && margin.running >= margin.quorum)
        return in_turn(of_running, "Start the members that are down, and check the network.");
    const std::string of_others =
        picture_.has_tried_all
            ? ""
            : "Check the other members first: they may have a quorum without this one.";
    return in_turn(in_turn(of_running, of_others),
                   "Start the members that are down, and check the network. If a majority of the "
                   "voters is permanently lost, use gaveld recover (see recovery.md).");
}

// The network comes first: a member that is cut off may have the damaged entry.
std::string Examination::advice_on_no_leader() const {
    std::string advice =
        "A leader election takes about a second. If it does not finish, a majority of the voters "
        "is down, unreachable or unable to write to disk. " +
        advice_on_lost_majority();
    for (const MemberStatus* told : picture_.told) {
        if (has_alarm(told->alarms, AlarmCode::log_entry_corrupt))
            return in_turn(advice, advice_on_alarm(AlarmCode::log_entry_corrupt));
    }
    return advice;
}

void Examination::leader() {
    std::set<std::uint64_t> leaders;
    std::string without;
    for (const MemberStatus* told : picture_.told) {
        if (told->is_founding) continue;  // It is said that its directory is lost.
        leaders.insert(told->leader);
        if (told->leader == 0) {
            without += (without.empty() ? "" : ", ") + name_of(*told);
        }
    }
    if (leaders == std::set<std::uint64_t>{0} && !picture_.is_partial) {
        add(Level::problem, "no-leader", "",
            "no leader: writes and linearizable reads are unavailable", advice_on_no_leader());
    } else if (leaders.contains(0)) {
        add(Level::problem, "no-leader-known", without, "no leader is known",
            "Check that each member listed can reach the other members' peer addresses.");
    } else if (leaders.size() > 1) {
        add(Level::warning, "leaders-differ", "", "members follow different leaders",
            "This is normal during a leader election. If it persists, check for a network "
            "partition.");
    }
}

void Examination::links() {
    const auto named = [this](std::uint64_t id) {
        const auto member = std::ranges::find(picture_.members, id, &KnownMember::id);
        return called(member != picture_.members.end() ? member->name : "", id);
    };
    for (const auto& [one, other] : picture_.apart) {
        add(Level::problem, "members-apart", named(one) + ", " + named(other),
            "both members are running but cannot reach each other",
            "Check the network between their peer addresses, and look for rejected connections in "
            "their logs.");
    }
}

void Examination::margin() {
    const Margin margin = margin_of(picture_);
    const char* are_there =
        margin.alive == 1 ? " is reachable, quorum is " : " are reachable, quorum is ";
    const std::string state =
        std::to_string(margin.alive) + " of " + count(margin.voters, "voter") +
        (picture_.apart.empty() && margin.unwritable.empty() && margin.behind.empty()
             ? are_there
             : " can vote, quorum is ") +
        std::to_string(margin.quorum);
    if (margin.lacks_quorum()) {
        add(Level::problem, "no-quorum", "", state, advice_on_lost_majority());
    } else if (margin.unsure > 0) {
        add(Level::problem, "quorum-unknown", "",
            state + "; " + std::to_string(margin.unsure) + " more could not be queried",
            "Query those members too; see the notes below.");
    } else if (margin.voters == 1) {
        add(Level::note, "single-voter", "",
            "the cluster has only one voter: if its disk fails, all data is lost",
            "Add two members with gaveld --join (see membership.md). Until then, take regular "
            "backups with gavel backup FILE.");
    } else if (margin.tolerated() == 0) {
        add(Level::problem, "no-fault-tolerated", "",
            state + (picture_.best->leader == 0
                         ? ": no further failure can be tolerated"
                         : ": one more failure makes the cluster unavailable"),
            advice_on_no_margin(margin));
    }
    if (margin.voters > 1 && margin.voters % 2 == 0) {
        add(Level::warning, "even-voters", "",
            count(margin.voters, "voter") + " tolerate no more failures than " +
                std::to_string(margin.voters - 1),
            "Add a voter (gavel member promote) or remove one (gavel member rm).");
    }
}

void Examination::lag() {
    for (const auto& member : picture_.members) {
        if (member.id == picture_.best->id || !member.lag || *member.lag <= KnownMember::lag_limit)
            continue;
        if (picture_.find(member.id) == nullptr) continue;  // It is said that it is away.
        add(Level::warning, "lagging", name_of(member),
            std::to_string(*member.lag) + " slots behind " + name_of(*picture_.best),
            "The member catches up automatically. If the lag grows, check its disk and network.");
    }
}

// A removal needs a quorum.
std::string Examination::advice_on_lost_directory(const MemberStatus& status) const {
    const Margin margin = margin_of(picture_);
    const auto lost = static_cast<std::size_t>(
        std::ranges::count_if(picture_.members, [this](const KnownMember& member) {
            const MemberStatus* told = picture_.find(member.id);
            return member.voter && told != nullptr && told->is_founding;
        }));
    if (margin.voters < lost + margin.quorum) {
        return "Put the original data directory back. If it is lost, too few voters remain for a "
               "quorum: stop all members and use gaveld recover (see recovery.md).";
    }
    return std::string(margin.lacks_quorum() ? "First start the members that are down. " : "") +
           "If the original data directory is lost, stop the member, run " + removal_of(status) +
           ", empty its data directory again, and start it with gaveld --join (see membership.md).";
}

void Examination::one_member(const MemberStatus& status) {
    const std::string who = name_of(status);
    if (status.is_founding) {
        add(Level::problem, "directory-lost", who,
            "its data directory is empty, but the cluster has already been bootstrapped",
            advice_on_lost_directory(status));
    } else if (!status.ready) {
        const bool is_socket = status.url.starts_with("unix:");
        add(Level::problem, "not-ready", who, "the member is not ready",
            is_socket ? "Check its log and the output of: curl --unix-socket " +
                            status.url.substr(5) + " 'localhost/readyz?verbose'"
                      : "Check its log and the response from " + status.url + "/readyz?verbose.");
    }
    if (status.log_bytes_max > 0 && status.log_bytes > status.log_bytes_max / 4 * 3) {
        add(Level::problem, "log-filling", who,
            "the replicated log uses " + size_text(status.log_bytes) + " of " +
                size_text(status.log_bytes_max),
            "Check whether its disk is too slow, or restart it with a larger --log-map-size.");
    }
    if (status.state_bytes_max > 0 && status.state_bytes > status.state_bytes_max / 2) {
        add(Level::problem, "state-filling", who,
            "the state uses " + size_text(status.state_bytes) + " of " +
                size_text(status.state_bytes_max) +
                ", and installing a snapshot needs space for a second copy",
            "Restart the member with a larger --state-map-size, or delete keys.");
    }
    if (&status == picture_.best && status.key_bytes > key_bytes_limit / 10 * 9) {
        add(Level::problem, "keys-filling", "",
            "keys and values use " + size_text(status.key_bytes) + " of " +
                size_text(key_bytes_limit),
            "Delete keys. Writes that add data are rejected at the limit.");
    }
}

// What is of the state, as a quota is, every member tells alike.
void Examination::alarms() {
    std::map<std::pair<std::string, AlarmCode>, std::string> who;
    for (const MemberStatus* told : picture_.told) {
        for (const auto& alarm : told->alarms) {
            if (has_own_finding(alarm.code)) continue;
            auto& members = who[{alarm_message(alarm), alarm.code}];
            members += (members.empty() ? "" : ", ") + name_of(*told);
        }
    }
    for (const auto& [alarm, members] : who) {
        const auto& [message, code] = alarm;
        add({Level::problem, "alarm", members, message, advice_on_alarm(code), code});
    }
}

void Examination::anonymous() {
    if (!picture_.best->access.is_on || picture_.best->access.is_narrowed) return;
    std::set<std::string> addresses;
    for (const MemberStatus* told : picture_.told) {
        const auto& own = told->access.anonymous_addresses;
        addresses.insert(own.begin(), own.end());
    }
    std::string callers;
    for (const auto& address : addresses) callers += (callers.empty() ? "" : ", ") + address;
    const std::string who_came = picture_.knows_callers
                                     ? (callers.empty() ? "no client" : shorten(callers, 200)) +
                                           " made anonymous requests in the last 10 minutes"
                                     : "gavel access status lists the anonymous clients";
    add(Level::warning, "anonymous-open", "", "anonymous access is unrestricted; " + who_came,
        "Give each client an access token or a certificate, then run: gavel identity set anonymous "
        "--no-policies");
}

void Examination::versions() {
    std::set<std::string> versions;
    for (const MemberStatus* told : picture_.told) {
        versions.insert(told->version);
    }
    if (versions.size() < 2) return;
    std::string all;
    for (const auto& version : versions) all += (all.empty() ? "" : ", ") + version;
    add(Level::warning, "versions-differ", "", "members run different versions: " + all,
        "Upgrade the remaining members one at a time (see upgrade.md).");
}

// What comes next in an upgrade.
void Examination::levels() {
    MemberStatus highest;
    std::string away;
    std::string unasked;
    bool has_begun = false;
    bool differ = false;
    for (const auto& member : picture_.members) {
        const MemberStatus* asked = picture_.find(member.id);
        if (asked == nullptr) {
            std::string& list = member.is_heard() ? unasked : away;
            list += (list.empty() ? "" : ", ") + name_of(member);
            continue;
        }
        has_begun = has_begun || has_alarm(asked->alarms, AlarmCode::upgrade_incomplete);
        differ = differ || has_alarm(asked->alarms, AlarmCode::state_diverged);
        highest.level = std::max(highest.level, asked->level);
        highest.marked_level = std::max(highest.marked_level, asked->marked_level);
        highest.newest_level = std::max(highest.newest_level, asked->newest_level);
    }
    if (highest.level >= highest.newest_level) return;
    std::string older;
    std::string uncompared;
    for (const auto& member : picture_.members) {
        const MemberStatus* asked = picture_.find(member.id);
        if (asked == nullptr) continue;
        const bool is_older = asked->newest_level < highest.newest_level;
        if (!is_older && asked->compared != 0) continue;
        std::string& list = is_older ? older : uncompared;
        list += (list.empty() ? "" : ", ") + name_of(member);
    }
    const std::string named = "format level " + std::to_string(highest.newest_level);
    if (has_begun || highest.marked_level > highest.level) {
        add(Level::warning, "upgrade-due", "",
            "the upgrade to " + named + " has started but is not complete",
            "Restart every member with the new gaveld. gavel upgrade lists the members that still "
            "need it.");
    } else if (differ) {
        add(Level::warning, "not-compared", "", "the members' states differ",
            "Do not finalise the upgrade; you can still roll back (see upgrade.md).");
    } else if (!away.empty()) {
        add(Level::note, "upgrade-next", away,
            "the upgrade to " + named + " is waiting for the members listed",
            "Start or remove each of them first.");
    } else if (!unasked.empty()) {
        add(Level::note, "upgrade-next", unasked,
            "running, but could not be queried for its upgrade status",
            "Run gavel doctor from a host that can reach every member.");
    } else if (!uncompared.empty()) {
        add(Level::warning, "not-compared", uncompared,
            "its state has not yet been verified against the other members",
            "Wait a few seconds before you continue the upgrade.");
    } else if (older.empty()) {
        add(Level::warning, "upgrade-due", "",
            "the cluster is at format level " + std::to_string(highest.level) +
                ", and all members support " + named,
            "Run gavel upgrade to finalise the upgrade. After that, you cannot roll back.");
    } else {
        add(Level::note, "upgrade-next", older, "its version does not support " + named,
            "Upgrade one member at a time, the leader last, and run gavel doctor after each.");
    }
}

void Examination::pending_changes() {
    if (picture_.has_pending) {
        add(Level::note, "members-change", "",
            "a membership change is committed but not yet in effect",
            "It takes effect automatically. Check with gavel member ls.");
    }
    for (const auto& member : picture_.members) {
        if (!member.wants_vote || member.voter) continue;
        add(Level::note, "waits-for-vote", name_of(member),
            "this learner will be promoted to voter once it has caught up",
            "Wait, and check its progress with gavel member ls.");
    }
}

std::string advice_on_unreachable(const KnownMember& member) {
    return "Start the member, or check the network to it. If its disk is lost and the cluster has "
           "a quorum, run " +
           removal_of(member) +
           ", then start it with gaveld --join and an empty data directory (see membership.md).";
}

}  // namespace gavel::doctor
