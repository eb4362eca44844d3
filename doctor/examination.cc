#include "doctor/examination.h"

#include <algorithm>
#include <map>
#include <span>
#include <utility>

#include "base/invariant.h"
#include "base/words.h"
#include "doctor/alarms.h"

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
    if (const MemberStatus* own = picture.find(member))
        return std::ranges::any_of(own->alarms, is_alarm_of_own_disk);
    return std::ranges::any_of(picture.told, [member](const MemberStatus* other) {
        return std::ranges::any_of(other->alarms, [member](const std::string& alarm) {
            return is_alarm_of_disk(alarm, member);
        });
    });
}

// By the limit of `gavel member can-stop`, and of changes of members.
bool is_behind(const KnownMember& member, const MemberStatus* told) {
    return member.lag.value_or(0) > KnownMember::lag_limit ||
           (told != nullptr && std::ranges::any_of(told->alarms, is_alarm_of_catching_up));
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
    return in_turn(
        unwritable.empty() ? "" : "See to the disk of " + unwritable + " first, as the alarms say.",
        behind.empty() ? "" : "Let " + behind + " catch up, and stop no member meanwhile.");
}

std::string advice_on_no_margin(const Margin& margin) {
    if (margin.alive == margin.voters) return "Let another one join: gaveld --join.";
    const bool is_one_away =
        margin.alive + margin.unwritable.size() + margin.behind.size() < margin.voters;
    return in_turn(advice_on_those_that_run(margin),
                   is_one_away ? "Start the members that are down, and mend the network. Replace "
                                 "one that is lost: gavel member rm, then gaveld --join."
                               : "");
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
        (picture_.told.size() == 1 ? "has an empty directory, and waits to found the cluster"
                                   : "have empty directories, and wait to found the cluster") +
            (absent.empty() && unmet.empty() ? "" : " with " + (absent.empty() ? unmet : absent)),
        (absent.empty() ? std::string("Look")
                        : "Start " + absent + " with the same --initial-cluster. Then look") +
            " at the logs for a refusal, and whether all reach each other's peer addresses. If "
            "the cluster has run before, that directory is lost: see membership.md.");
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
            name_of(*picture_.best) + " has not heard from it since its own start",
            "Start it; a new one with gaveld --join." +
                (picture_.best->leader == 0
                     ? ""
                     : " If it runs, mend the network to it. If it will not come: " +
                           removal_of(member) + "."));
    }
}

// One who is cut off sees what one sees who is left alone.
std::string Examination::advice_on_lost_majority() const {
    const Margin margin = margin_of(picture_);
    const std::string of_running = advice_on_those_that_run(margin);
    if (!of_running.empty() && margin.running == margin.voters)
        return in_turn(of_running, picture_.apart.empty() ? "" : "Then mend the network.");
    // A majority that runs needs no recovery.
    if (!of_running.empty() && margin.running >= margin.quorum)
        return in_turn(of_running, "Start members that are down, and mend the network.");
    const std::string of_others =
        picture_.has_tried_all
            ? ""
            : "Ask the other members first: they may have gone on without this one.";
    return in_turn(in_turn(of_running, of_others),
                   "Start members that are down, and mend the network. If a majority is lost for "
                   "good: gaveld recover.");
}

// The network comes first: a member that is cut off may have the damaged entry.
std::string Examination::advice_on_no_leader() const {
    std::string advice =
        "An election takes a second. If it does not end, a majority of the voters is down, cut "
        "off or cannot write. " +
        advice_on_lost_majority();
    for (const MemberStatus* told : picture_.told) {
        const auto alarm = std::ranges::find_if(told->alarms, is_alarm_of_damaged_log);
        if (alarm != told->alarms.end()) return in_turn(advice, advice_on_alarm(*alarm));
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
        add(Level::problem, "no-leader", "", "nobody leads: no writes, no linearizable reads",
            advice_on_no_leader());
    } else if (leaders.contains(0)) {
        add(Level::problem, "no-leader-known", without, "knows of no leader",
            "Look whether it reaches the other members' peer addresses.");
    } else if (leaders.size() > 1) {
        add(Level::warning, "leaders-differ", "", "members follow different leaders",
            "This passes with an election. If it stays, the network between members is cut.");
    }
}

void Examination::links() {
    const auto named = [this](std::uint64_t id) {
        const auto member = std::ranges::find(picture_.members, id, &KnownMember::id);
        return called(member != picture_.members.end() ? member->name : "", id);
    };
    for (const auto& [one, other] : picture_.apart) {
        add(Level::problem, "members-apart", named(one) + ", " + named(other),
            "both run, and neither hears the other",
            "Mend the network between their peer addresses. Their logs name a refusal.");
    }
}

void Examination::margin() {
    const Margin margin = margin_of(picture_);
    const char* are_there =
        margin.alive == 1 ? " answers or is heard from, " : " answer or are heard from, ";
    const std::string state =
        count(margin.alive, "voter") + " of " + std::to_string(margin.voters) +
        (picture_.apart.empty() && margin.unwritable.empty() && margin.behind.empty()
             ? are_there
             : " can act together, ") +
        std::to_string(margin.quorum) + (margin.quorum == 1 ? " is needed" : " are needed");
    if (margin.lacks_quorum()) {
        add(Level::problem, "no-quorum", "", state, advice_on_lost_majority());
    } else if (margin.unsure > 0) {
        add(Level::problem, "quorum-unknown", "",
            state + "; " + std::to_string(margin.unsure) + " more could not be asked",
            "Ask them, too, as the notes below say.");
    } else if (margin.voters == 1) {
        add(Level::note, "single-voter", "",
            "there is one voter: the loss of its disk is the loss of everything",
            "Let two more join: gaveld --join. Until then take backups: gavel backup.");
    } else if (margin.tolerated() == 0) {
        add(Level::problem, "no-fault-tolerated", "",
            state + (picture_.best->leader == 0 ? ": none may be lost"
                                                : ": the loss of one more stops the cluster"),
            advice_on_no_margin(margin));
    }
    if (margin.voters > 1 && margin.voters % 2 == 0) {
        add(Level::warning, "even-voters", "",
            count(margin.voters, "voter") + " tolerate no more faults than " +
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
            "It catches up by itself. If that number grows, look at its disk and network.");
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
        return "Give it the old one back. If that is gone, too few are left for a majority: stop "
               "all members and run gaveld recover (recovery.md).";
    }
    return std::string(margin.lacks_quorum() ? "Start the members that are down first. " : "") +
           "If the old one is gone: stop it, run " + removal_of(status) +
           ", empty its directory again, then gaveld --join.";
}

void Examination::one_member(const MemberStatus& status) {
    const std::string who = name_of(status);
    if (status.is_founding) {
        add(Level::problem, "directory-lost", who,
            "it has an empty directory, and the cluster has formed without that",
            advice_on_lost_directory(status));
    } else if (!status.ready) {
        const bool is_socket = status.url.starts_with("unix:");
        add(Level::problem, "not-ready", who, "it is not ready",
            is_socket ? "Look at its log, and at: curl --unix-socket " + status.url.substr(5) +
                            " 'localhost/readyz?verbose'"
                      : "Look at " + status.url + "/readyz?verbose and at its log.");
    }
    if (status.log_bytes_max > 0 && status.log_bytes > status.log_bytes_max / 4 * 3) {
        add(Level::problem, "log-filling", who,
            "its log has " + size_text(status.log_bytes) + " of " + size_text(status.log_bytes_max),
            "Look whether its disk keeps up; start it with a larger --log-map-size.");
    }
    if (status.state_bytes_max > 0 && status.state_bytes > status.state_bytes_max / 2) {
        add(Level::problem, "state-filling", who,
            "its state has " + size_text(status.state_bytes) + " of " +
                size_text(status.state_bytes_max) + ", and a snapshot needs room beside it",
            "Start it with a larger --state-map-size, or delete keys.");
    }
    if (&status == picture_.best && status.key_bytes > key_bytes_limit / 10 * 9) {
        add(Level::problem, "keys-filling", "",
            "keys and values have " + size_text(status.key_bytes) + " of " +
                size_text(key_bytes_limit),
            "Delete keys: no more can be put soon.");
    }
}

// What is of the state, as a quota is, every member tells alike.
void Examination::alarms() {
    std::map<std::string, std::string> who;
    for (const MemberStatus* told : picture_.told) {
        for (const auto& alarm : told->alarms) {
            if (alarm.ends_with("run gavel upgrade")) continue;  // No problem: see levels().
            if (is_alarm_of_plain(alarm) || alarm.starts_with("anonymous may still")) continue;
            auto& members = who[alarm];
            members += (members.empty() ? "" : ", ") + name_of(*told);
        }
    }
    for (const auto& [alarm, members] : who)
        add(Level::problem, "alarm", members, alarm, advice_on_alarm(alarm));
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
                                     ? (callers.empty() ? "nobody" : shorten(callers, 200)) +
                                           " came without an identity in the last 10 minutes"
                                     : "gavel access status tells who comes without an identity";
    add(Level::warning, "anonymous-open", "", "anonymous may still do everything; " + who_came,
        "Give each client a token or certificate, then: gavel identity set anonymous "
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
        "Bring all to the newest, one after the other.");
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
        for (const auto& alarm : asked->alarms) {
            has_begun = has_begun || alarm.starts_with("the rise to format level");
            differ = differ || alarm.starts_with("the state differs");
        }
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
        add(Level::warning, "upgrade-due", "", "the rise to " + named + " has begun",
            "Start every member with the new gaveld: gavel upgrade names those that lack.");
    } else if (differ) {
        add(Level::warning, "not-compared", "", "the members' states differ",
            "Do not go on with the upgrade: the old program is still a way back.");
    } else if (!away.empty()) {
        add(Level::note, "upgrade-next", away, "the upgrade to " + named + " waits for it",
            "Start it first, or remove it.");
    } else if (!unasked.empty()) {
        add(Level::note, "upgrade-next", unasked,
            "it runs, but could not be asked how far its upgrade is",
            "Run gavel doctor where it reaches every member.");
    } else if (!uncompared.empty()) {
        add(Level::warning, "not-compared", uncompared,
            "its state was not yet found equal to the others'",
            "Wait some seconds before you go on with the upgrade.");
    } else if (older.empty()) {
        add(Level::warning, "upgrade-due", "",
            "the cluster is at format level " + std::to_string(highest.level) +
                ", and all members know " + named,
            "Run gavel upgrade. After that no member can go back to its old program.");
    } else {
        add(Level::note, "upgrade-next", older, "its program does not know " + named,
            "Upgrade one member, the leader last, then ask again.");
    }
}

void Examination::pending_changes() {
    if (picture_.has_pending) {
        add(Level::note, "members-change", "",
            "a set of members is decided that does not govern yet",
            "It will, by itself: gavel member ls.");
    }
    for (const auto& member : picture_.members) {
        if (!member.wants_vote || member.voter) continue;
        add(Level::note, "waits-for-vote", name_of(member),
            "a learner that gets a vote once it has caught up", "Wait: gavel member ls.");
    }
}

std::string advice_on_unreachable(const KnownMember& member) {
    return "Start it, or mend the network to it. If its disk is lost and a majority runs: " +
           removal_of(member) + ", then gaveld --join with an empty directory.";
}

}  // namespace gavel::doctor
