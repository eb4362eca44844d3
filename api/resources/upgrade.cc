// The rise to the newest format level that this member knows.
#include <algorithm>
#include <chrono>

#include "api/resources/resources.h"
#include "core/membership/rise_plan.h"

namespace gavel::api {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds look_interval{20};
// Each member reports once a second.
constexpr milliseconds reports_patience{2'500};

struct Upgrade {
    bool dry_run{};
    milliseconds waited{};             // At least, since the request came.
    statemachine::FormatLevel from{};  // 0: not known yet.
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

// Only a mark outlasts a restart. The CLI of 0.2.0 matches on the prefix "the rise has begun".
std::string how_far_it_is(const core::Status& status) {
    return marked_members(status).empty()
               ? "the rise has begun: no data directory has recorded the new format level yet, so "
                 "retry the request"
               : "the rise has begun: finalising the upgrade continues automatically";
}

Problem blocked_by(const std::vector<core::Obstacle>& obstacles, const core::Status& status) {
    Problem problem{ProblemCode::upgrade_blocked};
    const std::string marked = marked_members(status);
    // This member's own mark may still wait for room.
    const bool has_begun = !marked.empty() || status.wanted_level > status.format_level;
    if (has_begun) problem.detail = how_far_it_is(status);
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

Problem unfinished_rise(const core::Status& status) {
    std::string unmarked;
    for (const core::MemberView& view : status.members) {
        if (view.marked >= statemachine::newest_level) continue;
        unmarked += (unmarked.empty() ? "; still waiting for: " : ", ") + view.member.name;
    }
    return {.code = ProblemCode::outcome_unknown,
            .detail = how_far_it_is(status) + unmarked,
            .members = ",\"has_begun\":true",
            .safe_to_repeat = true};
}

Response levels_of(const Upgrade& upgrade) {
    JsonWriter json;
    json.open('{').number("from_level", upgrade.from);
    json.number("format_level", statemachine::newest_level).flag("dry_run", upgrade.dry_run);
    return json_response(200, json.close('}').take());
}

void go_on_upgrading(const CallPtr& call, Upgrade upgrade);

void look_again_soon(const CallPtr& call, Upgrade upgrade) {
    upgrade.waited += look_interval;
    call->watching =
        call->services.mailbox.after(look_interval, [upgrade, weak = std::weak_ptr(call)] {
            if (const auto again = weak.lock()) go_on_upgrading(again, upgrade);
        });
}

void go_on_upgrading(const CallPtr& call, Upgrade upgrade) {
    look_at_status(call, [upgrade](const CallPtr& back, const core::Status& status) mutable {
        const milliseconds waited = upgrade.waited;
        if (upgrade.from == 0) upgrade.from = status.format_level;
        if (status.format_level == statemachine::newest_level) {
            return back->respond(levels_of(upgrade));
        }
        const auto timeout = back->services.options.request_timeout;
        if (upgrade.has_begun) {
            const bool is_late = waited >= reports_patience + timeout || status.is_stopping;
            return is_late ? respond(back, unfinished_rise(status))
                           : look_again_soon(back, upgrade);
        }
        if (status.is_stopping) {
            return respond(back,
                           to_problem(core::Failure{core::Failure::Kind::shutting_down}, false));
        }
        const auto obstacles = core::obstacles_to_rise(status, waited);
        if (waited < reports_patience &&
            std::ranges::any_of(obstacles, &core::Obstacle::may_pass)) {
            return look_again_soon(back, upgrade);
        }
        if (!obstacles.empty()) return respond(back, blocked_by(obstacles, status));
        if (upgrade.dry_run) return back->respond(levels_of(upgrade));
        back->services.gateway.begin_rise();
        upgrade.has_begun = true;
        look_again_soon(back, upgrade);
    });
}

// This member may be the one that is cut off. So it advises nothing, and another may be asked.
void name_who_is_missing(const CallPtr& call, core::Failure failure) {
    if (failure.kind != core::Failure::Kind::no_leader)
        return respond(call, to_problem(failure, false));
    look_at_status(call, [failure](const CallPtr& back, const core::Status& status) {
        Problem problem = to_problem(failure, false);
        for (const core::Obstacle& each : core::obstacles_to_rise(status, reports_patience)) {
            if (each.code == "not-in-touch") problem.detail += "; " + each.detail;
        }
        respond(back, problem);
    });
}

}  // namespace

void upgrade(const CallPtr& call) {
    const auto dry_run = call->parameters.flag("dry_run");
    if (!dry_run) return respond(call, dry_run.error());
    // After this read the member knows of every member that was added before the call.
    query(
        call, core::ReadOptions{.timeout = call->services.options.request_timeout},
        [](const statemachine::Machine&) { return true; },
        [dry_run = *dry_run](const CallPtr& back, bool, std::uint64_t) {
            go_on_upgrading(back, {.dry_run = dry_run});
        },
        name_who_is_missing);
}

}  // namespace gavel::api
