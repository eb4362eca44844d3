#include "cli/doctor/restart_diagnosis.h"

#include <algorithm>

#include "cli/common/text.h"
#include "cli/survey/stop_safety.h"

namespace gavel::cli {
namespace {

constexpr const char* advice_on_restart =
    "On that host, check journalctl -u gaveld -u gaveld-restart. Then roll back with "
    "gaveld-restart --previous, or retry with gaveld-restart --installed.";

Finding restart_holder_finding(const Survey& survey, const KnownMember& member) {
    const RestartQueue& queue = survey.turns;
    if (const auto why = queue.overdue()) {
        return {Finding::Level::warning, "restart-ended", "",
                *why + "; the other members keep their current version", advice_on_restart};
    }
    if (queue.restart)
        return {Finding::Level::note, "restarting", member.name, "the member is restarting",
                "Wait."};
    // Only the member itself knows with which voters its state was compared.
    const Asked* own = survey.find(member.id);
    const auto blockers = own != nullptr ? find_stop_blockers(*own, member.id, queue.token)
                                         : find_stop_blockers(*survey.best(), member.id, 0);
    return {Finding::Level::note, "restart-waits", member.name,
            blockers.empty() ? "the member is next to restart"
                             : "its restart is waiting because " + join_list(blockers),
            "The restart continues when all other voters are healthy. If the member's host has "
            "failed, run: gavel session end " +
                queue.holder->session};
}

}  // namespace

std::vector<Finding> diagnose_restarts(const Survey& survey) {
    constexpr std::size_t why_columns_max = 300;
    const RestartQueue& queue = survey.turns;
    std::vector<Finding> found;
    // The next restart releases an abandoned lock by itself.
    const bool is_taken = queue.holder && !is_restart_lock_abandoned(*survey.best(), queue);
    for (const KnownMember& member : survey.best()->members) {
        if (const auto note = queue.notes.find(member.name); note != queue.notes.end()) {
            found.push_back({Finding::Level::warning, "restart-ended", member.name,
                             shorten(note->second.why, why_columns_max), advice_on_restart});
        }
        if (!is_taken || member.name.empty()) continue;
        if (queue.holder->member() == member.name) {
            found.push_back(restart_holder_finding(survey, member));
        } else if (std::ranges::count(queue.waiters, member.name, &RestartQueue::Entry::member) >
                   0) {
            found.push_back(
                {Finding::Level::note, "restart-waits", member.name,
                 "its restart is waiting for " + queue.holder->label(),
                 std::string("Wait. To see the queue, run: gavel locks show ") + restart_lock});
        }
    }
    return found;
}

}  // namespace gavel::cli
