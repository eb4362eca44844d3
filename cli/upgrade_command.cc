#include <CLI/CLI.hpp>
#include <memory>
#include <nlohmann/json.hpp>
#include <ostream>

#include "cli/api_call.h"
#include "cli/commands.h"
#include "cli/exit_code.h"
#include "cli/json.h"
#include "cli/render.h"

namespace gavel::cli {
namespace {

// A member of the release at 705a2b5 has no such resource, and a newer one can name every obstacle.
Result<nlohmann::json, Failure> ask_for_rise(std::vector<Endpoint> endpoints, bool dry_run) {
    const Call call{.method = "POST",
                    .target = dry_run ? "/v1/upgrade?dry_run=true" : "/v1/upgrade",
                    .attempt_limit = std::chrono::seconds(12),
                    .patience = std::chrono::seconds(35)};
    for (bool met_an_old_one = false; !endpoints.empty(); met_an_old_one = true) {
        Client client(endpoints);
        auto answer = call_json(client, call);
        if (!answer && met_an_old_one && answer.error().code == "unreachable") break;
        if (answer || answer.error().code != "not-found") return answer;
        std::erase(endpoints, client.present());
    }
    return Failure{.code = "upgrade-blocked",
                   .detail =
                       "the members that answer know only format level 1: start each with the "
                       "new gaveld, one after the other"};
}

int raise_level(const Context& context, bool dry_run) {
    const auto answer = ask_for_rise(context.endpoints, dry_run);
    if (!answer) {
        const auto problem = parse_json(answer.error().body);
        if (context.format == Format::json && problem.contains("obstacles")) {
            print_json(context, problem);
        }
        return context.fail(answer.error());
    }
    const std::string from = text_of(*answer, "from_level");
    const std::string level = text_of(*answer, "format_level");
    if (context.format == Format::value) {
        context.out << level << '\n';
    } else if (context.format != Format::table) {
        print_json(context, *answer);
    } else if (from == level) {
        context.out << "the cluster is at format level " << level << " already\n";
    } else {
        context.out << (dry_run ? "the cluster can rise" : "the cluster rose")
                    << " from format level " << from << " to " << level << '\n';
    }
    return exit_success;
}

}  // namespace

void add_upgrade_command(CLI::App& app, Action& action) {
    auto dry_run = std::make_shared<bool>(false);
    auto* command = app.add_subcommand(
        "upgrade", "Raise the cluster to the newest format level; there is no way back");
    command->add_flag("--dry-run", *dry_run, "Show what stands in the way, and do nothing");
    command->callback([&action, dry_run] {
        action = [dry_run](Context& context) { return raise_level(context, *dry_run); };
    });
}

}  // namespace gavel::cli
