// What a service manager, a package or a container asks of one member.

#include <CLI/CLI.hpp>
#include <memory>
#include <nlohmann/json.hpp>
#include <ostream>

#include "cli/commands.h"
#include "cli/exit_code.h"
#include "cli/options.h"
#include "cli/render.h"
#include "cli/restart/obstacles.h"
#include "cli/restart/restart_in_turn.h"
#include "cli/text.h"

namespace gavel::cli {
namespace {

constexpr int exit_no = 1;

bool has_one_endpoint(const Context& context) {
    if (context.endpoints.size() == 1) return true;
    context.say("this is about one member: give one --endpoint");
    return false;
}

// `field` names the answer for programs.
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

int tell_if_it_can_stop(const Context& context) {
    using namespace std::chrono_literals;
    if (!has_one_endpoint(context)) return exit_usage;
    const auto end = std::chrono::steady_clock::now() + 10s;
    for (std::optional<std::uint64_t> since;; Client(context.endpoints).pause(100ms)) {
        const Asked own = take_survey_of(context.endpoints, 3s).asked.front();
        if (!own.answered()) return context.fail(own.error, own.distinct_code());
        if (!since) since = own.status.applied;
        const auto obstacles = obstacles_to_stay_away(own, *since);
        // Only a comparison is worth waiting for.
        // So is the first word of a voter that has just been met.
        const bool may_tell = std::chrono::steady_clock::now() < end - 9s;
        const bool is_settled =
            obstacles.empty() || (!obstacles_to_stay_away(own, 0).empty() && !may_tell);
        if (!is_settled && std::chrono::steady_clock::now() < end) continue;
        return print_verdict(context, "can_stop",
                             "yes: the other voters hold what " + own.status.name + " holds",
                             in_one_line(obstacles));
    }
}

int probe_member(const Context& context, bool only_life) {
    Client client(context.endpoints);
    std::string why_not;
    for (std::size_t tries = 0; tries < context.endpoints.size(); ++tries) {
        const auto answer = client.attempt(
            {.target = only_life ? "/livez" : "/readyz", .attempt_limit = std::chrono::seconds(2)});
        why_not = answer ? "" : describe(answer.error());
        if (answer) break;
    }
    const char* word = only_life ? "live" : "ready";
    return print_verdict(context, word, word, why_not);
}

}  // namespace

void add_restart_command(CLI::App& app, Action& action) {
    struct Flags {
        RestartOptions options{};
        std::optional<std::chrono::milliseconds> ready_within{};
    };
    auto flags = std::make_shared<Flags>();
    auto* command = app.add_subcommand("restart", "Restart a member when it is its turn");
    command->footer("The command comes last: gavel restart [OPTIONS] -- COMMAND [ARGUMENTS]");
    add_name(*command, "--check", flags->options.check,
             "A line for the shell; if it fails, nothing is restarted")
        ->type_name("LINE");
    add_name(*command, "--verify", flags->options.verify,
             "A line for the shell, once the member is back; if it fails, the others give up")
        ->type_name("LINE");
    add_duration(*command, "--ready-within", flags->ready_within,
                 "How long the member may take to be back; then exit 124 (5m)",
                 std::chrono::seconds(1), std::chrono::hours(12));
    command->add_flag("--rescue", flags->options.rescues,
                      "Restart at once if the member does not serve");
    command->add_flag("--going-back", flags->options.goes_back,
                      "As --rescue; members that wait for their turn keep their programs");
    command->callback([&action, flags] {
        if (flags->ready_within) flags->options.ready_within = *flags->ready_within;
        action = [flags](Context& context) {
            if (context.command.empty()) {
                context.say("restart: a command is needed after '--'");
                return exit_usage;
            }
            return has_one_endpoint(context) ? restart_in_turn(context, flags->options)
                                             : exit_usage;
        };
    });
}

void add_can_stop_command(CLI::App& members, Action& action) {
    members
        .add_subcommand("can-stop", "Tell whether the others can do without the endpoint's member")
        ->footer("Exit code: 0 yes, 1 no, 125 when the member does not answer.")
        ->callback([&action] { action = tell_if_it_can_stop; });
}

void add_ready_command(CLI::App& app, Action& action) {
    auto only_life = std::make_shared<bool>(false);
    auto* command = app.add_subcommand("ready", "Tell whether a member serves, for health checks");
    command->footer("Exit code: 0 yes, 1 no.");
    command->add_flag("--live", *only_life, "Only whether it lives; that needs no leader");
    command->callback([&action, only_life] {
        action = [only_life](Context& context) { return probe_member(context, *only_life); };
    });
}

}  // namespace gavel::cli
