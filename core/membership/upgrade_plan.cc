#include "core/membership/upgrade_plan.h"

#include <optional>

namespace gavel::core {
namespace {

std::optional<Obstacle> obstacle_at(const MemberView& view, bool is_reachable) {
    const auto id = view.member.id;
    const std::string member_name = "member " + std::to_string(id) + " (" + view.member.name + ')';
    if (!is_reachable || view.newest_level == 0) {
        return Obstacle{
            .code = "not-in-touch",
            .detail = member_name + " is unreachable",
            .remedy =
                "start it with the new version of gaveld, or remove it with: gavel member rm " +
                std::to_string(id),
            .member = id,
            .may_pass = true};
    }
    if (view.newest_level < statemachine::newest_level) {
        return Obstacle{.code = "old-program",
                        .detail = member_name + " supports only format levels up to " +
                                  std::to_string(view.newest_level),
                        .remedy = "restart it with the new version of gaveld",
                        .member = id};
    }
    if (!view.stands_still) return std::nullopt;
    return Obstacle{.code = "cannot-write",
                    .detail = member_name + " cannot write to its disk",
                    .remedy = "free up disk space on its volume",
                    .member = id};
}

}  // namespace

std::vector<Obstacle> obstacles_to_upgrade(const Status& status, std::chrono::milliseconds within) {
    std::vector<Obstacle> obstacles;
    for (const MemberView& view : status.members) {
        const bool is_reachable =
            view.member.id == status.member_id || (view.last_report && *view.last_report < within);
        if (auto obstacle = obstacle_at(view, is_reachable))
            obstacles.push_back(*std::move(obstacle));
    }
    if (status.epochs.size() > 1) {
        obstacles.push_back({.code = "members-change",
                             .detail = "a membership change has not taken effect yet",
                             .remedy = "wait for it, and check progress with: gavel member ls",
                             .may_pass = true});
    }
    return obstacles;
}

}  // namespace gavel::core
