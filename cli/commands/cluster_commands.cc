#include <algorithm>
#include <future>
#include <nlohmann/json.hpp>

#include "cli/client/api_call.h"
#include "cli/commands.h"
#include "cli/exit_code.h"
#include "cli/output/render.h"
#include "cli/runner.h"

namespace gavel::cli {

namespace {

using std::chrono::milliseconds;

std::string level_in(const nlohmann::json& status) {
    const bool rises = number_in(status, "marked_level") > number_in(status, "format_level");
    return text_of(status, "format_level") + (rises ? "->" + text_of(status, "marked_level") : "");
}

std::string levels_known(const nlohmann::json& status) {
    return "1-" + text_of(status, "newest_level");
}

std::string access_in(const nlohmann::json& status) {
    if (!status.contains("access")) return "off";
    return flag_in(status["access"], "narrowed") ? "on" : "open";
}

// Every endpoint is asked, for each member only knows itself.
int status(const Context& context) {
    const auto ask = [](const Endpoint& endpoint) {
        Client client = Client::of_member(endpoint);
        return call_json(client, {.target = "/v1/status",
                                  .attempt_limit = milliseconds{3000},
                                  .patience = milliseconds{3000}});
    };
    std::vector<std::future<Result<nlohmann::json, Failure>>> answers;
    for (const auto& endpoint : context.endpoints) answers.push_back(std::async(ask, endpoint));
    auto found = nlohmann::json::array();
    for (auto next = answers.begin(); const auto& endpoint : context.endpoints) {
        const auto answer = next++->get();
        if (!answer) {
            context.report(CommandFailure(answer.error()));
            continue;
        }
        found.push_back(*answer);
        found.back()["endpoint"] = endpoint.url();
    }
    if (found.empty()) return exit_error;
    std::vector<Column> columns{column("ENDPOINT", "endpoint"),
                                column("MEMBER", "member_id"),
                                column("NAME", "name"),
                                column("ROLE", "role", tone_of_role),
                                column("LEADER", "leader_id"),
                                column("APPLIED", "applied"),
                                column("CHOSEN", "chosen"),
                                column("EPOCH", "epoch"),
                                column("VERSION", "version"),
                                {"LEVEL", level_in},
                                {"SUPPORTED LEVELS", levels_known},
                                column("VERIFIED", "compared")};
    if (std::ranges::any_of(found, [](const auto& one) { return one.contains("access"); })) {
        columns.push_back({"ACCESS", access_in});
    }
    print_list(context, found, columns, "role");
    return exit_success;
}

void version(const Context& context) {
    print_result(context, {{"version", GAVEL_VERSION}}, GAVEL_VERSION, "gavel " GAVEL_VERSION);
}

}  // namespace

void add_cluster_commands(Command& app) {
    app.add_command(
           "status", "Show the status of the member at each endpoint",
           {.group = HelpGroup::monitoring,
            .examples = "gavel status --endpoints n1:7400,n2:7400,n3:7400",
            .footer =
                "Columns:\n"
                "  APPLIED           Last revision that the member has applied\n"
                "  CHOSEN            Last revision that the member knows to be committed\n"
                "  EPOCH             Version of the cluster's membership\n"
                "  LEVEL             Format level of the member's data; 7->8 while upgrading\n"
                "  SUPPORTED LEVELS  Format levels that the member's gaveld supports\n"
                "  VERIFIED          Last revision at which the member's state was found to match "
                "a\n"
                "                    quorum, and an older version if one runs; 0 until then"})
        .runs(status);
    app.add_command("version", "Print the version of gavel",
                    {.group = HelpGroup::other, .reach = Reach::none})
        .runs(version);
}

}  // namespace gavel::cli
