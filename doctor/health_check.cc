#include "doctor/health_check.h"

#include <algorithm>
#include <map>
#include <span>
#include <utility>

#include "alarms/catalogue.h"
#include "alarms/queries.h"
#include "base/invariant.h"
#include "base/text_format.h"

namespace gavel::doctor {
namespace {

using Level = Finding::Level;

constexpr std::uint64_t key_bytes_limit = 4ULL << 30;

std::string name_of(const auto& member) { return display_name(member.name, member.id); }

// The CLI reads a name of only digits as an ID, and a name that begins with a dash as an option.
std::string removal_command(const auto& member) {
    const bool is_ambiguous = member.name.find_first_not_of("0123456789") == std::string::npos ||
                              member.name.starts_with('-');
    return "gavel member rm " + (is_ambiguous ? std::to_string(member.id) : member.name);
}

// The search is exponential, but there are at most seven voters.
std::size_t largest_group(std::span<const std::uint64_t> voters, const ClusterView& view) {
    if (view.partitioned.empty() || voters.empty()) return voters.size();
    std::vector<std::uint64_t> reachable_from_first;
    for (const std::uint64_t other : voters.subspan(1)) {
        if (!view.partitioned.contains(std::minmax(voters.front(), other)))
            reachable_from_first.push_back(other);
    }
    return std::max(1 + largest_group(reachable_from_first, view),
                    largest_group(voters.subspan(1), view));
}

// The member's own report is the most recent one.
bool cannot_write(std::uint64_t member, const ClusterView& view) {
    if (const MemberStatus* own = view.find(member)) return reports_unwritable_disk(own->alarms);
    return std::ranges::any_of(view.statuses, [member](const MemberStatus* other) {
        return has_alarm_about(other->alarms, AlarmCode::member_disk_unwritable, member);
    });
}

// This uses the same limit as `gavel member can-stop` and membership changes.
bool is_behind(const KnownMember& member, const MemberStatus* status) {
    return member.lag.value_or(0) > KnownMember::lag_limit ||
           (status != nullptr && reports_catching_up(status->alarms));
}

std::string join_sentences(const std::string& first, const std::string& then) {
    return first + (first.empty() || then.empty() ? "" : " ") + then;
}

// Returns an empty string if all running voters can vote. Otherwise this advice comes first, so
// that the operator does not debug a healthy network.
std::string advice_on_running_voters(const Margin& margin) {
    const std::string unwritable = join_list(margin.unwritable);
    const std::string behind = join_list(margin.behind);
    return join_sentences(
        unwritable.empty()
            ? ""
            : "First fix the disk of " + unwritable + "; see the alarms for details.",
        behind.empty()
            ? ""
            : "Wait for " + behind + " to catch up, and do not stop any member until then.");
}

std::string advice_on_no_margin(const Margin& margin) {
    if (margin.alive == margin.voters)
        return "Add another member with gaveld --join (see membership.md).";
    const bool is_one_away =
        margin.alive + margin.unwritable.size() + margin.behind.size() < margin.voters;
    return join_sentences(
        advice_on_running_voters(margin),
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

std::string display_name(const std::string& name, std::uint64_t id) {
    return name.empty() ? "member " + std::to_string(id) : name;
}

const MemberStatus* ClusterView::find(std::uint64_t member) const {
    const auto found = std::ranges::find(statuses, member, &MemberStatus::id);
    return found == statuses.end() ? nullptr : *found;
}

Margin margin_of(const ClusterView& view) {
    Margin margin;
    std::vector<std::uint64_t> running;
    for (const auto& member : view.members) {
        if (!member.voter) continue;
        ++margin.voters;
        const MemberStatus* status = view.find(member.id);
        if (status != nullptr && status->is_bootstrapping)
            continue;  // It responds, but cannot vote.
        const bool has_leader = view.reference != nullptr && view.reference->leader != 0;
        // A response is not enough, because the member may be partitioned from the others.
        const bool takes_part =
            status != nullptr && (status == view.reference || (has_leader && status->leader != 0));
        const bool runs = status != nullptr || member.is_heard();
        if (runs && cannot_write(member.id, view)) {
            margin.unwritable.push_back(name_of(member));
        } else if (runs && is_behind(member, status)) {
            margin.behind.push_back(name_of(member));
        } else if (takes_part || member.is_heard()) {
            running.push_back(member.id);
        } else if (!has_leader && view.unqueryable.contains(member.id)) {
            ++margin.unsure;
        }
    }
    margin.quorum = margin.voters / 2 + 1;
    margin.running = running.size() + margin.unwritable.size() + margin.behind.size();
    margin.alive = largest_group(running, view);
    // The reporting member may be partitioned itself, so its count cannot disprove a quorum.
    if (view.reported_alive)
        margin.alive = std::min(margin.alive, std::max(*view.reported_alive, margin.quorum));
    // While there is a leader, the voters need to reach only the leader.
    if (view.reference != nullptr && view.reference->leader != 0 && running.size() >= margin.quorum)
        margin.alive = std::max(margin.alive, margin.quorum);
    return margin;
}

HealthCheck::HealthCheck(ClusterView view) : view_(std::move(view)) {
    invariant(view_.reference != nullptr, "somebody answered");
}

bool HealthCheck::check_bootstrap() {
    if (!std::ranges::all_of(view_.statuses, &MemberStatus::is_bootstrapping)) return false;
    std::string absent;
    std::string unmet;
    for (const auto& member : view_.members) {
        if (member.is_connected) continue;
        std::string& list = view_.find(member.id) != nullptr ? unmet : absent;
        list += (list.empty() ? "" : ", ") + name_of(member);
    }
    std::string waiting;
    for (const MemberStatus* status : view_.statuses)
        waiting += (waiting.empty() ? "" : ", ") + name_of(*status);
    add(Level::problem, "not-founded", waiting,
        (view_.statuses.size() == 1
             ? "has an empty data directory and is waiting to bootstrap the cluster"
             : "have empty data directories and are waiting to bootstrap the cluster") +
            (absent.empty() && unmet.empty() ? "" : " with " + (absent.empty() ? unmet : absent)),
        (absent.empty() ? std::string("Check")
                        : "Start " + absent + " with the same --initial-cluster. Then check") +
            " the logs for rejected connections, and verify that all members can reach each "
            "other's peer addresses. If the cluster has run before, the data directory has been "
            "lost: see membership.md.");
    check_alarms();  // The member may be waiting because its disk is full.
    return true;
}

void HealthCheck::check_quorum() {
    check_leader();
    check_margin();
    check_links();
}

void HealthCheck::check_members() {
    check_lag();
    for (const MemberStatus* status : view_.statuses) check_member(*status);
    check_alarms();
    check_anonymous();
    check_versions();
    check_levels();
}

void HealthCheck::add(Finding finding) { findings_.push_back(std::move(finding)); }

void HealthCheck::add(Level level, const std::string& code, const std::string& who,
                      const std::string& what, const std::string& advice) {
    add({level, code, who, what, advice});
}

std::vector<Finding> HealthCheck::take() {
    std::ranges::stable_sort(findings_, {}, &Finding::level);
    return std::move(findings_);
}

void HealthCheck::check_contact() {
    for (const auto& member : view_.members) {
        if (view_.find(member.id) != nullptr || member.last_contact) continue;
        add(Level::problem, "never-heard-from", name_of(member),
            name_of(*view_.reference) + " has had no contact with this member since starting",
            "Start the member. If it is new, start it with gaveld --join (see membership.md)." +
                (view_.reference->leader == 0 ? ""
                                              : " If it is running, check the network to it. If it "
                                                "is no longer needed, remove it: " +
                                                    removal_command(member) + "."));
    }
}

// A partitioned member cannot distinguish its situation from the failure of all others.
std::string HealthCheck::advice_on_lost_majority() const {
    const Margin margin = margin_of(view_);
    const std::string running_advice = advice_on_running_voters(margin);
    if (!running_advice.empty() && margin.running == margin.voters)
        return join_sentences(running_advice,
                              view_.partitioned.empty() ? "" : "Then check the network.");
    // No recovery is needed while a majority is running.
    if (!running_advice.empty() && margin.running >= margin.quorum)
        return join_sentences(running_advice,
                              "Start the members that are down, and check the network.");
    const std::string others_advice =
        view_.has_tried_all
            ? ""
            : "Check the other members first: they may have a quorum without this one.";
    return join_sentences(
        join_sentences(running_advice, others_advice),
        "Start the members that are down, and check the network. If a majority of the "
        "voters is permanently lost, use gaveld recover (see recovery.md).");
}

// The network comes first, because a partitioned member may have an intact copy of the corrupt
// entry.
std::string HealthCheck::advice_on_no_leader() const {
    std::string advice =
        "A leader election takes about a second. If it does not finish, a majority of the voters "
        "is down, unreachable or unable to write to disk. " +
        advice_on_lost_majority();
    for (const MemberStatus* status : view_.statuses) {
        if (has_alarm(status->alarms, AlarmCode::log_entry_corrupt))
            return join_sentences(advice, advice_on_alarm(AlarmCode::log_entry_corrupt));
    }
    return advice;
}

void HealthCheck::check_leader() {
    std::set<std::uint64_t> leaders;
    std::string without;
    for (const MemberStatus* status : view_.statuses) {
        if (status->is_bootstrapping) continue;  // Another finding reports its lost data directory.
        leaders.insert(status->leader);
        if (status->leader == 0) {
            without += (without.empty() ? "" : ", ") + name_of(*status);
        }
    }
    if (leaders == std::set<std::uint64_t>{0} && !view_.is_partial) {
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

void HealthCheck::check_links() {
    const auto named = [this](std::uint64_t id) {
        const auto member = std::ranges::find(view_.members, id, &KnownMember::id);
        return display_name(member != view_.members.end() ? member->name : "", id);
    };
    for (const auto& [one, other] : view_.partitioned) {
        add(Level::problem, "members-apart", named(one) + ", " + named(other),
            "both members are running but cannot reach each other",
            "Check the network between their peer addresses, and look for rejected connections in "
            "their logs.");
    }
}

void HealthCheck::check_margin() {
    const Margin margin = margin_of(view_);
    const char* verb =
        margin.alive == 1 ? " is reachable, quorum is " : " are reachable, quorum is ";
    const std::string state =
        std::to_string(margin.alive) + " of " + count_text(margin.voters, "voter") +
        (view_.partitioned.empty() && margin.unwritable.empty() && margin.behind.empty()
             ? verb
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
            state + (view_.reference->leader == 0
                         ? ": no further failure can be tolerated"
                         : ": one more failure makes the cluster unavailable"),
            advice_on_no_margin(margin));
    }
    if (margin.voters > 1 && margin.voters % 2 == 0) {
        add(Level::warning, "even-voters", "",
            count_text(margin.voters, "voter") + " tolerate no more failures than " +
                std::to_string(margin.voters - 1),
            "Add a voter (gavel member promote) or remove one (gavel member rm).");
    }
}

void HealthCheck::check_lag() {
    for (const auto& member : view_.members) {
        if (member.id == view_.reference->id || !member.lag ||
            *member.lag <= KnownMember::lag_limit)
            continue;
        // Another finding reports that it is unreachable.
        if (view_.find(member.id) == nullptr) continue;
        add(Level::warning, "lagging", name_of(member),
            std::to_string(*member.lag) + " commands behind " + name_of(*view_.reference),
            "The member catches up automatically. If the lag grows, check its disk and network.");
    }
}

// The advice depends on the quorum, because removing a member needs one.
std::string HealthCheck::advice_on_lost_directory(const MemberStatus& status) const {
    const Margin margin = margin_of(view_);
    const auto lost = static_cast<std::size_t>(
        std::ranges::count_if(view_.members, [this](const KnownMember& member) {
            const MemberStatus* other = view_.find(member.id);
            return member.voter && other != nullptr && other->is_bootstrapping;
        }));
    if (margin.voters < lost + margin.quorum) {
        return "Put the original data directory back. If it is lost, too few voters remain for a "
               "quorum: stop all members and use gaveld recover (see recovery.md).";
    }
    return std::string(margin.lacks_quorum() ? "First start the members that are down. " : "") +
           "If the original data directory is lost, stop the member, run " +
           removal_command(status) +
           ", empty its data directory again, and start it with gaveld --join (see membership.md).";
}

void HealthCheck::check_member(const MemberStatus& status) {
    const std::string who = name_of(status);
    if (status.is_bootstrapping) {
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
    if (&status == view_.reference && status.key_bytes > key_bytes_limit / 10 * 9) {
        add(Level::problem, "keys-filling", "",
            "keys and values use " + size_text(status.key_bytes) + " of " +
                size_text(key_bytes_limit),
            "Delete keys. Writes that add data are rejected at the limit.");
    }
}

// All members report the same alarm about the replicated state, such as a quota, so equal alarms
// are merged.
void HealthCheck::check_alarms() {
    std::map<std::pair<std::string, AlarmCode>, std::string> who;
    for (const MemberStatus* status : view_.statuses) {
        for (const auto& alarm : status->alarms) {
            if (has_own_finding(alarm.code)) continue;
            auto& members = who[{alarm_message(alarm), alarm.code}];
            members += (members.empty() ? "" : ", ") + name_of(*status);
        }
    }
    for (const auto& [alarm, members] : who) {
        const auto& [message, code] = alarm;
        // The cluster works with a full prefix, which concerns its owner, and with an open
        // listener.
        const bool works = code == AlarmCode::quota_usage || code == AlarmCode::listener_open;
        const Level level = works ? Level::warning : Level::problem;
        add({level, "alarm", members, message, advice_on_alarm(code), code});
    }
}

void HealthCheck::check_anonymous() {
    if (!view_.reference->access.is_on || view_.reference->access.is_narrowed) return;
    std::set<std::string> addresses;
    for (const MemberStatus* status : view_.statuses) {
        const auto& own = status->access.anonymous_addresses;
        addresses.insert(own.begin(), own.end());
    }
    const std::string clients = join_list(addresses);
    const std::string usage = view_.knows_anonymous_clients
                                  ? (clients.empty() ? "no client" : shorten(clients, 200)) +
                                        " made anonymous requests in the last 10 minutes"
                                  : "gavel access status lists the anonymous clients";
    add(Level::warning, "anonymous-open", "", "anonymous access is unrestricted; " + usage,
        "Give each client an access token or a certificate, then run: gavel identity set anonymous "
        "--no-policies");
}

void HealthCheck::check_versions() {
    std::set<std::string> versions;
    for (const MemberStatus* status : view_.statuses) {
        versions.insert(status->version);
    }
    if (versions.size() < 2) return;
    add(Level::warning, "versions-differ", "",
        "members run different versions: " + join_list(versions),
        "Upgrade the remaining members one at a time (see upgrade.md).");
}

// Reports the next step of an upgrade.
void HealthCheck::check_levels() {
    MemberStatus highest;
    std::string away;
    std::string unqueried;
    bool has_begun = false;
    bool differ = false;
    for (const auto& member : view_.members) {
        const MemberStatus* status = view_.find(member.id);
        if (status == nullptr) {
            std::string& list = member.is_heard() ? unqueried : away;
            list += (list.empty() ? "" : ", ") + name_of(member);
            continue;
        }
        has_begun = has_begun || has_alarm(status->alarms, AlarmCode::upgrade_incomplete);
        differ = differ || has_alarm(status->alarms, AlarmCode::state_diverged);
        highest.level = std::max(highest.level, status->level);
        highest.marked_level = std::max(highest.marked_level, status->marked_level);
        highest.newest_level = std::max(highest.newest_level, status->newest_level);
    }
    if (highest.level >= highest.newest_level) return;
    std::string older;
    std::string uncompared;
    for (const auto& member : view_.members) {
        const MemberStatus* status = view_.find(member.id);
        if (status == nullptr) continue;
        const bool is_older = status->newest_level < highest.newest_level;
        if (!is_older && status->compared != 0) continue;
        std::string& list = is_older ? older : uncompared;
        list += (list.empty() ? "" : ", ") + name_of(member);
    }
    const std::string named = "format level " + std::to_string(highest.newest_level);
    if (has_begun || highest.marked_level > highest.level) {
        add(Level::warning, "upgrade-due", "",
            "the upgrade to format level " +
                std::to_string(std::max(highest.marked_level, highest.level + 1)) +
                " has started but is not complete",
            "Restart every member with the new gaveld. gavel upgrade lists the members that still "
            "need it.");
    } else if (differ) {
        add(Level::warning, "not-compared", "", "the members' states differ",
            "Do not finalise the upgrade; you can still roll back (see upgrade.md).");
    } else if (!away.empty()) {
        add(Level::note, "upgrade-next", away,
            "the upgrade to " + named + " is waiting for the members listed",
            "Start or remove each of them first.");
    } else if (!unqueried.empty()) {
        add(Level::note, "upgrade-next", unqueried,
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

void HealthCheck::check_pending_changes() {
    if (view_.has_pending) {
        add(Level::note, "members-change", "",
            "a membership change is committed but not yet in effect",
            "It takes effect automatically. Check with gavel member ls.");
    }
    for (const auto& member : view_.members) {
        if (!member.wants_vote || member.voter) continue;
        add(Level::note, "waits-for-vote", name_of(member),
            "this learner will be promoted to voter once it has caught up",
            "Wait, and check its progress with gavel member ls.");
    }
}

std::string advice_on_unreachable(const KnownMember& member) {
    return "Start the member, or check the network to it. If its disk is lost and the cluster has "
           "a quorum, run " +
           removal_command(member) +
           ", then start it with gaveld --join and an empty data directory (see membership.md).";
}

}  // namespace gavel::doctor
