#include <CLI/CLI.hpp>
#include <memory>
#include <nlohmann/json.hpp>
#include <ostream>
#include <utility>

#include "cli/api_call.h"
#include "cli/commands.h"
#include "cli/exit_code.h"
#include "cli/json.h"
#include "cli/render.h"

namespace gavel::cli {
namespace {

Failure only_old_members(const std::vector<Endpoint>& silent = {}) {
    std::string detail =
        "the members that answer know only format level 1: start each with the new gaveld, one "
        "after the other";
    for (const char* before = "; no member answers at "; const Endpoint& endpoint : silent) {
        detail += std::exchange(before, ", ") + endpoint.url();
    }
    return {.code = "upgrade-blocked", .detail = std::move(detail)};
}

// A member of the release at 705a2b5 has no such resource, and a newer one can name every obstacle.
Result<nlohmann::json, Failure> ask_for_rise(std::vector<Endpoint> endpoints, bool dry_run) {
    const Call call{.method = "POST",
                    .target = dry_run ? "/v1/upgrade?dry_run=true" : "/v1/upgrade",
                    .attempt_limit = std::chrono::seconds(16),
                    .patience = std::chrono::seconds(35),
                    .awaits_last_answer = true};
    Failure failure = only_old_members();
    bool is_in_doubt = false;
    for (bool met_an_old_one = false; !endpoints.empty(); met_an_old_one = true) {
        Client client(endpoints);
        auto answer = call_json(client, call);
        if (answer) return answer;
        const std::string& code = answer.error().code;
        is_in_doubt = is_in_doubt || answer.error().was_in_doubt;
        if (code != "not-found") {
            const bool rest_is_silent = met_an_old_one && code == "unreachable";
            failure = rest_is_silent ? only_old_members(endpoints) : answer.error();
            break;
        }
        std::erase(endpoints, client.present());
    }
    // The last answer may come from a member that knows nothing of an earlier attempt.
    if (is_in_doubt && !dry_run && !failure.detail.starts_with("the rise has begun")) {
        failure.detail = "the rise may have begun; the last attempt: " + failure.detail;
    }
    return failure;
}

int raise_level(const Context& context, bool dry_run) {
    const auto answer = ask_for_rise(context.endpoints, dry_run);
    if (!answer) {
        const auto problem = parse_json(answer.error().body);
        const bool wants_json = context.format == Format::json || context.format == Format::jsonl;
        if (wants_json && problem.contains("obstacles")) {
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
