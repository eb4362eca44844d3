#include <CLI/CLI.hpp>
#include <algorithm>
#include <future>
#include <nlohmann/json.hpp>
#include <ostream>

#include "cli/client/api_call.h"
#include "cli/commands.h"
#include "cli/exit_code.h"
#include "cli/output/render.h"

namespace gavel::cli {

namespace {

using std::chrono::milliseconds;

// A program that tells no level knows only the first.
std::string level_in(const nlohmann::json& status) {
    if (!status.contains("format_level")) return "1";
    const bool rises =
        status.contains("marked_level") && status["marked_level"] > status["format_level"];
    return text_of(status, "format_level") + (rises ? "->" + text_of(status, "marked_level") : "");
}

std::string levels_known(const nlohmann::json& status) {
    return status.contains("newest_level") ? "1-" + text_of(status, "newest_level") : "1";
}

std::string access_in(const nlohmann::json& status) {
    if (!status.contains("access")) return "off";
    return text_of(status["access"], "narrowed") == "true" ? "on" : "open";
}

// Every endpoint is asked, for each member only knows itself.
int status(const Context& context) {
    const auto ask = [](const Endpoint& endpoint) {
        Client client({endpoint});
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
            context.fail(answer.error());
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
                                column("VERIFIED SLOT", "compared")};
    if (std::ranges::any_of(found, [](const auto& one) { return one.contains("access"); })) {
        columns.push_back({"ACCESS", access_in});
    }
    print_list(context, found, columns, "role");
    return exit_success;
}

int version(const Context& context) {
    if (context.format == Format::table) {
        context.out << "gavel " GAVEL_VERSION << '\n';
    } else if (context.format == Format::value) {
        context.out << GAVEL_VERSION << '\n';
    } else {
        print_json(context, {{"version", GAVEL_VERSION}});
    }
    return exit_success;
}

}  // namespace

void add_cluster_commands(CLI::App& app, Action& action) {
    app.add_subcommand("status", "Show the status of the member at each endpoint")
        ->footer(
            "Columns:\n"
            "  APPLIED           Last slot of the log that the member has applied\n"
            "  CHOSEN            Last slot that the member knows to be committed\n"
            "  EPOCH             Version of the cluster's membership\n"
            "  LEVEL             Format level of the member's data; 7->8 while upgrading\n"
            "  SUPPORTED LEVELS  Format levels that the member's gaveld supports\n"
            "  VERIFIED SLOT     Last slot at which the member's state was found to match a\n"
            "                    quorum, and an older version if one runs; 0 until then")
        ->callback([&action] { action = status; });
    app.add_subcommand("version", "Print the version of gavel")->callback([&action] {
        action = version;
    });
}

}  // namespace gavel::cli
