// Service managers, packages and containers run these commands against a single member.

#include <CLI/CLI.hpp>
#include <memory>
#include <nlohmann/json.hpp>
#include <ostream>

#include "cli/arguments/options.h"
#include "cli/commands.h"
#include "cli/common/text.h"
#include "cli/exit_code.h"
#include "cli/output/render.h"
#include "cli/restart/rolling_restart.h"
#include "cli/survey/stop_safety.h"

namespace gavel::cli {
namespace {

constexpr int exit_no = 1;

// The command after "--" is split off before CLI11 parses, so CLI11's usage line would omit it.
class RestartHelp : public CLI::Formatter {
public:
    std::string make_usage(const CLI::App*, std::string) const override {
        return "Usage: gavel restart [OPTIONS] -- COMMAND [ARGUMENT...]\n";
    }
};

bool has_one_endpoint(const Context& context) {
    if (context.endpoints.size() == 1) return true;
    context.say("this command applies to a single member; specify exactly one --endpoint");
    return false;
}

// `field` names the result in JSON output.
int print_verdict(const Context& context, const char* field, const std::string& words,
                  const std::string& why_not) {
    const bool holds = why_not.empty();
    if (context.format == Format::table) {
        context.out << printable(holds ? words : "no: " + why_not) << '\n';
    } else if (context.format == Format::value) {
        context.out << (holds ? "true" : "false") << '\n';
    } else {
        print_json(context, {{field, holds}, {"why_not", printable(why_not)}});
    }
    return holds ? exit_success : exit_no;
}

int check_can_stop(const Context& context) {
    using namespace std::chrono_literals;
    if (!has_one_endpoint(context)) return exit_usage;
    const auto end = std::chrono::steady_clock::now() + 10s;
    for (std::optional<std::uint64_t> since;; Client(context.endpoints).pause(100ms)) {
        const Asked own = take_survey_of(context.endpoints, 3s).asked.front();
        if (!own.answered()) return context.fail(own.error, own.distinct_code());
        if (!since) since = own.status.applied;
        const auto blockers = find_outage_blockers(own, *since);
        // Only a state comparison is worth a long wait. A voter that has just connected gets one
        // second to report.
        const bool awaits_first_report = std::chrono::steady_clock::now() < end - 9s;
        const bool is_settled =
            blockers.empty() || (!find_outage_blockers(own, 0).empty() && !awaits_first_report);
        if (!is_settled && std::chrono::steady_clock::now() < end) continue;
        return print_verdict(
            context, "can_stop",
            "yes: the other voters have a quorum and are up to date with " + own.status.name,
            join_list(blockers));
    }
}

int probe_member(const Context& context, bool liveness_only) {
    Client client(context.endpoints);
    std::string why_not;
    for (std::size_t tries = 0; tries < context.endpoints.size(); ++tries) {
        const auto response = client.attempt({.target = liveness_only ? "/livez" : "/readyz",
                                              .attempt_limit = std::chrono::seconds(2)});
        why_not = response ? "" : describe(response.error());
        if (response) break;
    }
    const char* word = liveness_only ? "live" : "ready";
    return print_verdict(context, word, word, why_not);
}

}  // namespace

void add_restart_command(CLI::App& app, Action& action) {
    struct Flags {
        RestartOptions options{};
        std::optional<std::chrono::milliseconds> ready_within{};
    };
    auto flags = std::make_shared<Flags>();
    auto* command = app.add_subcommand(
        "restart", "Restart a member as part of a rolling restart, one member at a time");
    command->footer(
        "Waits until the member can be stopped safely, runs COMMAND to restart it, and waits until "
        "it is ready.\n\nExample:\n  sudo gavel restart -- systemctl restart gaveld");
    command->formatter(std::make_shared<RestartHelp>());
    add_name(*command, "--check", flags->options.check,
             "Shell command to run before the restart; if it fails, the member is not restarted")
        ->type_name("SHELL-COMMAND");
    add_name(*command, "--verify", flags->options.verify,
             "Shell command to run once the member is ready; if it fails, waiting members cancel "
             "their restarts")
        ->type_name("SHELL-COMMAND");
    add_duration(
        *command, "--ready-within", flags->ready_within,
        "Time for the member to become ready, after which the exit code is 124 (default: 5m)",
        std::chrono::seconds(1), std::chrono::hours(12));
    command->add_flag("--rescue", flags->options.rescues,
                      "Restart immediately if the member is not ready");
    command->add_flag("--going-back", flags->options.rolls_back,
                      "Roll back: like --rescue, and waiting members cancel their restarts");
    command->callback([&action, flags] {
        if (flags->ready_within) flags->options.ready_within = *flags->ready_within;
        action = [flags](Context& context) {
            if (context.command.empty()) {
                context.say(
                    "restart: missing command; usage: gavel restart [OPTIONS] -- COMMAND "
                    "[ARGUMENT...]");
                return exit_usage;
            }
            return has_one_endpoint(context) ? run_rolling_restart(context, flags->options)
                                             : exit_usage;
        };
    });
}

void add_can_stop_command(CLI::App& members, Action& action) {
    members
        .add_subcommand("can-stop",
                        "Check whether the member at the endpoint can be stopped safely")
        ->footer(
            "Exit codes: 0 if it can be stopped, 1 if not, 125 if the member does not respond.")
        ->callback([&action] { action = check_can_stop; });
}

void add_ready_command(CLI::App& app, Action& action) {
    auto liveness_only = std::make_shared<bool>(false);
    auto* command =
        app.add_subcommand("ready", "Check whether a member is ready to serve requests");
    command->footer("Exit codes: 0 if the check passes, 1 if not.");
    command->add_flag("--live", *liveness_only,
                      "Check liveness only, which does not require a leader");
    command->callback([&action, liveness_only] {
        action = [liveness_only](Context& context) {
            return probe_member(context, *liveness_only);
        };
    });
}

}  // namespace gavel::cli
