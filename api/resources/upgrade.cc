// This handler finalises an upgrade to the newest format level that this member supports.
#include <algorithm>
#include <chrono>
#include <functional>

#include "api/resources/resources.h"
#include "core/membership/format_upgrade.h"

namespace gavel::api {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds upgrade_poll_interval{20};
// Each member reports once a second.
constexpr milliseconds reports_timeout{2'500};

struct Upgrade {
    bool dry_run{};
    milliseconds waited{};  // At least this much time has passed since the request arrived.
    statemachine::FormatLevel from{};  // It is 0 until the first status arrives.
    bool has_begun{};
};

std::string marked_members(const core::Status& status) {
    std::string names;
    for (const core::MemberView& view : status.members) {
        if (view.marked <= status.format_level) continue;
        names += (names.empty() ? "" : ", ") + view.member.name;
    }
    return names;
}

// Only a level that a data directory has recorded survives a restart.
std::string upgrade_progress(const core::Status& status) {
    return marked_members(status).empty()
               ? "the upgrade has begun, but no data directory has recorded the new format level "
                 "yet, so retry the request"
               : "the upgrade has begun and continues automatically";
}

Problem upgrade_blocked_problem(const std::vector<core::Obstacle>& obstacles,
                                const core::Status& status) {
    Problem problem{ProblemCode::upgrade_blocked};
    const std::string marked = marked_members(status);
    // This member may still be waiting for disk space to record the level.
    const bool has_begun = !marked.empty() || status.wanted_level > status.format_level;
    if (has_begun) problem.detail = upgrade_progress(status);
    if (!marked.empty())
        problem.detail += ", and " + marked + " can no longer be rolled back to an older version";
    JsonWriter json;
    json.open('[');
    for (const core::Obstacle& each : obstacles) {
        problem.detail += (problem.detail.empty() ? "" : "; ") + each.detail + ": " + each.remedy;
        json.open('{').text("code", each.code).text("detail", each.detail);
        json.text("remedy", each.remedy);
        if (each.member != 0) json.number("member_id", each.member);
        json.close('}');
    }
    problem.members = ",\"obstacles\":" + json.close(']').take() +
                      ",\"has_begun\":" + (has_begun ? "true" : "false");
    return problem;
}

Problem upgrade_unfinished_problem(const core::Status& status) {
    std::string unmarked;
    for (const core::MemberView& view : status.members) {
        if (view.marked >= statemachine::newest_level) continue;
        unmarked += (unmarked.empty() ? "; still waiting for: " : ", ") + view.member.name;
    }
    return {.code = ProblemCode::outcome_unknown,
            .detail = upgrade_progress(status) + unmarked,
            .members = ",\"has_begun\":true",
            .safe_to_repeat = true};
}

Response upgrade_response(const Upgrade& upgrade) {
    JsonWriter json;
    json.open('{').number("from_level", upgrade.from);
    json.number("format_level", statemachine::newest_level).flag("dry_run", upgrade.dry_run);
    return json_response(200, json.close('}').take());
}

void poll_upgrade(Upgrade upgrade, const CallPtr& call, const core::Status& status) {
    const milliseconds waited = upgrade.waited;
    if (upgrade.from == 0) upgrade.from = status.format_level;
    if (status.format_level == statemachine::newest_level)
        return call->respond(upgrade_response(upgrade));
    const auto poll_again = [&] {
        upgrade.waited += upgrade_poll_interval;
        look_at_status_after(call, upgrade_poll_interval, std::bind_front(poll_upgrade, upgrade));
    };
    if (upgrade.has_begun) {
        const auto timeout = call->services.options.request_timeout;
        const bool is_late = waited >= reports_timeout + timeout || status.is_stopping;
        return is_late ? respond(call, upgrade_unfinished_problem(status)) : poll_again();
    }
    if (status.is_stopping) return respond_to_failure(call, {core::Failure::Kind::shutting_down});
    const auto obstacles = core::obstacles_to_upgrade(status, waited);
    if (waited < reports_timeout && std::ranges::any_of(obstacles, &core::Obstacle::may_pass))
        return poll_again();
    if (!obstacles.empty()) return respond(call, upgrade_blocked_problem(obstacles, status));
    if (upgrade.dry_run) return call->respond(upgrade_response(upgrade));
    call->services.gateway.begin_upgrade();
    upgrade.has_begun = true;
    poll_again();
}

// This member may be the one that is cut off, so the response gives no advice and the client may
// try another member.
void respond_with_unreachable_members(const CallPtr& call, core::Failure failure) {
    if (failure.kind != core::Failure::Kind::no_leader) return respond_to_failure(call, failure);
    look_at_status(call, [failure](const CallPtr& back, const core::Status& status) {
        Problem problem = to_problem(failure, false);
        for (const core::Obstacle& each : core::obstacles_to_upgrade(status, reports_timeout)) {
            if (each.code == "not-in-touch") problem.detail += "; " + each.detail;
        }
        respond(back, problem);
    });
}

}  // namespace

void upgrade(const CallPtr& call) {
    RequestReader request(*call);
    const bool dry_run = request.flag("dry_run");
    if (request.problem()) return respond(call, *request.problem());
    // After this read, the member knows every member that was added before the request.
    query(
        call, core::ReadOptions{.timeout = call->services.options.request_timeout},
        [](const statemachine::Machine&) { return true; },
        [dry_run](const CallPtr& back, bool, std::uint64_t) {
            look_at_status(back, std::bind_front(poll_upgrade, Upgrade{.dry_run = dry_run}));
        },
        respond_with_unreachable_members);
}

}  // namespace gavel::api
