#include "cli/restart/restart_diagnosis.h"

#include <algorithm>

#include "cli/restart/obstacles.h"
#include "cli/output/text.h"

namespace gavel::cli {
namespace {

constexpr const char* advice_on_restart =
    "On that host, check journalctl -u gaveld -u gaveld-restart. Then roll back with "
    "gaveld-restart --previous, or retry with gaveld-restart --installed.";

Finding of_turn_holder(const Survey& survey, const KnownMember& member) {
    const Turns& turns = survey.turns;
    if (const auto why = turns.overdue()) {
        return {Finding::Level::warning, "restart-ended", "",
                *why + "; the other members keep their current version", advice_on_restart};
    }
    if (turns.restart)
        return {Finding::Level::note, "restarting", member.name, "the member is restarting",
                "Wait."};
    // Only the member itself knows with which voters its state was compared.
    const Asked* own = survey.find(member.id);
    const auto obstacles = own != nullptr ? obstacles_to_stop(*own, member.id, turns.token)
                                          : obstacles_to_stop(*survey.best(), member.id, 0);
    return {Finding::Level::note, "restart-waits", member.name,
            obstacles.empty() ? "the member is next to restart"
                              : "its restart is waiting because " + in_one_line(obstacles),
            "The restart continues when all other voters are healthy. If the member's host has "
            "failed, run: gavel session end " +
                turns.holder->session};
}

}  // namespace

std::vector<Finding> diagnose_restarts(const Survey& survey) {
    constexpr std::size_t why_columns_max = 300;
    const Turns& turns = survey.turns;
    std::vector<Finding> found;
    // The next restart releases an abandoned lock by itself.
    const bool is_taken = turns.holder && !has_left_its_turn(*survey.best(), turns);
    for (const KnownMember& member : survey.best()->members) {
        if (const auto note = turns.notes.find(member.name); note != turns.notes.end()) {
            found.push_back({Finding::Level::warning, "restart-ended", member.name,
                             shorten(note->second.why, why_columns_max), advice_on_restart});
        }
        if (!is_taken || member.name.empty()) continue;
        if (turns.holder->member() == member.name) {
            found.push_back(of_turn_holder(survey, member));
        } else if (std::ranges::count(turns.queue, member.name, &Turns::Place::member) > 0) {
            found.push_back(
                {Finding::Level::note, "restart-waits", member.name,
                 "its restart is waiting for " + turns.holder->called(),
                 std::string("Wait. To see the queue, run: gavel locks show ") + turn_lock});
        }
    }
    return found;
}

}  // namespace gavel::cli
