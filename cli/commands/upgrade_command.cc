#include <CLI/CLI.hpp>
#include <memory>
#include <nlohmann/json.hpp>
#include <ostream>
#include <utility>

#include "cli/client/api_call.h"
#include "cli/commands.h"
#include "cli/common/json.h"
#include "cli/exit_code.h"
#include "cli/output/render.h"

namespace gavel::cli {
namespace {

Failure only_old_members(const std::vector<Endpoint>& unresponsive = {}) {
    std::string detail =
        "the members that responded support only format level 1; restart them one at a time with "
        "the new version of gaveld";
    for (const char* before = "; no response from "; const Endpoint& endpoint : unresponsive) {
        detail += std::exchange(before, ", ") + endpoint.url();
    }
    return {.code = "upgrade-blocked", .detail = std::move(detail)};
}

// A member of the release at 705a2b5 lacks this resource, so it is skipped. A newer member can name
// every obstacle.
Result<nlohmann::json, Failure> request_upgrade(std::vector<Endpoint> endpoints, bool dry_run) {
    const Call call{.method = "POST",
                    .target = dry_run ? "/v1/upgrade?dry_run=true" : "/v1/upgrade",
                    .attempt_limit = std::chrono::seconds(16),
                    .patience = std::chrono::seconds(35),
                    .awaits_last_answer = true};
    Failure failure = only_old_members();
    bool is_in_doubt = false;
    for (bool saw_old_member = false; !endpoints.empty(); saw_old_member = true) {
        Client client(endpoints);
        auto response = call_json(client, call);
        if (response) return response;
        const std::string& code = response.error().code;
        is_in_doubt = is_in_doubt || response.error().was_in_doubt;
        if (code != "not-found") {
            const bool is_rest_unreachable = saw_old_member && code == "unreachable";
            failure = is_rest_unreachable ? only_old_members(endpoints) : response.error();
            break;
        }
        std::erase(endpoints, client.present());
    }
    // The last response may come from a member that knows nothing of an earlier attempt.
    const auto problem = parse_json(failure.body);
    const bool has_begun = problem.contains("has_begun") && problem["has_begun"] == true;
    if (is_in_doubt && !dry_run && !has_begun) {
        failure.detail = "the upgrade may have started; the last attempt failed: " + failure.detail;
    }
    return failure;
}

// A member that still runs the old version knows no higher level, so it reports that there is
// nothing to do. The member list shows whether others support more.
std::optional<Failure> unfinished_rolling_upgrade(const Context& context, std::uint64_t level) {
    Client client(context.endpoints);
    const auto list = call_json(client, {.target = "/v1/members"});
    if (!list) return std::nullopt;
    std::uint64_t highest = level;
    std::string older;
    for (const auto& member : list->value("members", nlohmann::json::array())) {
        const auto supported = member.value("newest_level", std::uint64_t{0});
        highest = std::max(highest, supported);
        if (supported <= level) older += (older.empty() ? "" : ", ") + text_of(member, "name");
    }
    if (highest == level) return std::nullopt;
    return Failure{.status = 409,
                   .code = "upgrade-blocked",
                   .detail = "format level " + std::to_string(highest) + " is not supported by " +
                             older + "; upgrade gaveld there first"};
}

int finalise_upgrade(const Context& context, bool dry_run) {
    const auto response = request_upgrade(context.endpoints, dry_run);
    if (!response) {
        const auto problem = parse_json(response.error().body);
        const bool wants_json = context.format == Format::json || context.format == Format::jsonl;
        if (wants_json && problem.contains("obstacles")) {
            print_json(context, problem);
        }
        return context.fail(response.error());
    }
    const std::string from = text_of(*response, "from_level");
    const std::string level = text_of(*response, "format_level");
    if (from == level) {
        const auto blocked =
            unfinished_rolling_upgrade(context, response->value("format_level", std::uint64_t{0}));
        if (blocked) return context.fail(*blocked);
    }
    if (context.format == Format::value) {
        context.out << level << '\n';
    } else if (context.format != Format::table) {
        print_json(context, *response);
    } else if (from == level) {
        context.out << "the cluster is already at format level " << level << "\n";
    } else {
        context.out << (dry_run ? "the cluster can be upgraded" : "upgraded the cluster")
                    << " from format level " << from << " to " << level << '\n';
    }
    return exit_success;
}

}  // namespace

void add_upgrade_command(CLI::App& app, Action& action) {
    auto dry_run = std::make_shared<bool>(false);
    auto* command = app.add_subcommand(
        "upgrade", "Finalise an upgrade by raising the format level (irreversible)");
    command->add_flag("--dry-run", *dry_run,
                      "Check whether anything blocks the upgrade, without changing the cluster");
    command->callback([&action, dry_run] {
        action = [dry_run](Context& context) { return finalise_upgrade(context, *dry_run); };
    });
}

}  // namespace gavel::cli
