#include <algorithm>
#include <nlohmann/json.hpp>

#include "cli/client/api_call.h"
#include "cli/commands.h"
#include "cli/common/json.h"
#include "cli/output/render.h"
#include "cli/runner.h"

namespace gavel::cli {
namespace {

nlohmann::json request_upgrade(const Context& context, bool dry_run) {
    const Call call{.method = "POST",
                    .target = dry_run ? "/v1/upgrade?dry_run=true" : "/v1/upgrade",
                    .attempt_limit = std::chrono::seconds(16),
                    .patience = std::chrono::seconds(35),
                    .awaits_last_answer = true};
    const auto response = call_json(context.client(), call);
    if (response) return *response;
    Failure failure = response.error();
    const auto problem = parse_json(failure.body);
    // The last response may come from a member that knows nothing of an earlier attempt.
    if (failure.was_in_doubt && !dry_run && !flag_in(problem, "has_begun"))
        failure.detail = "the upgrade may have started; the last attempt failed: " + failure.detail;
    if (context.prints_json() && problem.contains("obstacles")) print_json(context, problem);
    throw CommandFailure(failure);
}

// A member that still runs the old version knows no higher level, so it reports that there is
// nothing to do. The member list shows whether others support more.
void check_rolling_upgrade_is_finished(const Context& context, std::uint64_t level) {
    const auto list = call_json(context.client(), {.target = "/v1/members"});
    if (!list) return;
    std::uint64_t highest = level;
    std::string older;
    for (const auto& member : array_in(*list, "members")) {
        const auto supported = number_in(member, "newest_level");
        highest = std::max(highest, supported);
        if (supported <= level) older += (older.empty() ? "" : ", ") + text_of(member, "name");
    }
    if (highest == level) return;
    throw CommandFailure("upgrade-blocked: format level " + std::to_string(highest) +
                             " is not supported by " + older + "; upgrade gaveld there first",
                         exit_conflict);
}

void finalise_upgrade(const Context& context, bool dry_run) {
    const auto response = request_upgrade(context, dry_run);
    const std::string from = text_of(response, "from_level");
    const std::string level = text_of(response, "format_level");
    if (from == level) {
        check_rolling_upgrade_is_finished(context, number_in(response, "format_level"));
        return print_result(context, response, level,
                            "the cluster is already at format level " + level);
    }
    const std::string done = dry_run ? "the cluster can be upgraded" : "upgraded the cluster";
    print_result(context, response, level, done + " from format level " + from + " to " + level);
}

}  // namespace

void add_upgrade_command(Command& app) {
    auto& command =
        app.add_command("upgrade", "Finalise an upgrade by raising the format level (irreversible)",
                        {.group = HelpGroup::cluster,
                         .reach = Reach::given_members,
                         .examples = "gavel upgrade --dry-run\n"
                                     "gavel upgrade"});
    command.add_flag("--dry-run", command.runs(finalise_upgrade),
                     "Check whether anything blocks the upgrade, without changing the cluster");
}

}  // namespace gavel::cli
