#include "cli/survey/stop_safety.h"

#include <algorithm>

#include "alarms/queries.h"

namespace gavel::cli {
namespace {

// Returns an empty string if the voter is healthy.
std::string voter_problem(const KnownMember& voter, const MemberStatus& view, std::uint64_t since) {
    if (has_alarm_about(view.alarms, AlarmCode::state_diverged, voter.id))
        return "has a diverged state";
    if (!voter.is_heard() || !voter.is_connected) return "is unreachable";
    if (has_alarm_about(view.alarms, AlarmCode::member_disk_unwritable, voter.id))
        return "cannot write to its disk";
    // A draining member still responds to everything, but is certain to stop.
    if (!voter.is_ready) return "is not ready";
    if (!voter.lag || *voter.lag > KnownMember::lag_limit) return "has not caught up";
    if (voter.compared.value_or(since) < since) return "has not had its state verified yet";
    return {};
}

void add_broken_links(const Asked& view, std::uint64_t stopping, std::vector<std::string>& found) {
    const auto stopped = std::ranges::find(view.members, stopping, &KnownMember::id);
    if (stopped != view.members.end() && !stopped->voter) return;
    const auto stays = [&](const KnownMember& each) { return each.voter && each.id != stopping; };
    for (const KnownMember& one : view.members) {
        for (const KnownMember& other : view.members) {
            if (stays(one) && stays(other) && std::ranges::count(other.unheard_by, one.id) > 0)
                found.push_back(one.name + " cannot reach " + other.name);
        }
    }
}

}  // namespace

std::optional<std::string> corruption_blocker(const Asked& own) {
    if (!has_alarm(own.status.alarms, AlarmCode::state_file_corrupt)) return std::nullopt;
    return own.status.name + " has a corrupt state file and might not start again";
}

std::vector<std::string> find_stop_blockers(const Asked& view, std::uint64_t stopping,
                                            std::uint64_t since) {
    std::vector<std::string> found;
    for (const KnownMember& member : view.members) {
        if (!member.voter || member.id == stopping || member.id == view.status.id) continue;
        const std::string problem = voter_problem(member, view.status, since);
        if (!problem.empty()) found.push_back(member.name + ' ' + problem);
    }
    add_broken_links(view, stopping, found);
    if (!view.status.ready) found.push_back(view.status.name + " is not ready");
    if (view.status.ready && view.status.id != stopping &&
        reports_unwritable_disk(view.status.alarms))
        found.push_back(view.status.name + " cannot write to its disk");
    if (auto damage = view.status.id == stopping ? corruption_blocker(view) : std::nullopt)
        found.push_back(*std::move(damage));
    if (view.has_pending) found.emplace_back("a membership change is in progress");
    return found;
}

std::vector<std::string> find_outage_blockers(const Asked& own, std::uint64_t since) {
    auto found = find_stop_blockers(own, own.status.id, since);
    const auto voters = std::ranges::count(own.members, true, &KnownMember::voter);
    const auto others = std::ranges::count_if(own.members, [&](const KnownMember& member) {
        return member.voter && member.id != own.status.id;
    });
    if (2 * others <= voters) found.push_back("there is no quorum without " + own.status.name);
    return found;
}

bool is_restart_lock_abandoned(const Asked& view, const RestartQueue& queue) {
    if (!queue.holder || queue.holder->member().empty()) return false;
    const auto member = std::ranges::find(view.members, queue.holder->member(), &KnownMember::name);
    if (member == view.members.end()) return true;
    if (!queue.overdue()) return false;
    return member->id == view.status.id ? view.status.ready
                                        : voter_problem(*member, view.status, queue.token).empty();
}

}  // namespace gavel::cli
