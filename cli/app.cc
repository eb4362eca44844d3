#include "cli/app.h"
#include "cli/arguments/help.h"
#include "cli/arguments/hints.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <ostream>
#include <span>

#include "base/command_line.h"
#include "base/traceparent.h"
#include "cli/arguments/command_words.h"
#include "cli/arguments/manual.h"
#include "cli/arguments/options.h"
#include "cli/commands.h"
#include "cli/commands/completion_command.h"
#include "cli/common/text.h"
#include "cli/exit_code.h"
#include "cli/output/terminal_filter.h"
#include "cli/process/signals.h"
#include "tls/pem.h"
#include "tls/token.h"

namespace gavel::cli {

namespace {

enum class Color { automatic, always, never };

struct GlobalOptions {
    Target target{};
    Format format = Format::table;
    Color color = Color::automatic;
    std::optional<bool> has_distinct_exit_codes{};  // None: as the environment says.
};

void build(CLI::App& app, GlobalOptions& options, Action& action) {
    app.name("gavel");
    app.set_help_flag("-h,--help", "Show this help");
    app.description("Command-line client for Gavel, a lock and configuration service");
    app.fallthrough();
    app.require_subcommand(1);
    app.add_option("--endpoint", options.target.endpoints,
                   "URL of a member; repeatable (default: $GAVEL_ENDPOINTS, or the local member)")
        ->type_name("URL")
        ->allow_extra_args(false);
    const auto add_endpoints = [&options](const std::string& list) {
        const auto entries = split_endpoints(list);
        // An unset shell variable must not select the default cluster.
        if (entries.empty()) throw CLI::ValidationError("--endpoints", "must not be empty");
        auto& endpoints = options.target.endpoints;
        endpoints.insert(endpoints.end(), entries.begin(), entries.end());
    };
    app.add_option_function<std::string>("--endpoints", add_endpoints,
                                         "Comma-separated URLs of members")
        ->type_name("URLS");
    add_name(app, "--cluster", options.target.cluster,
             "Named cluster from ~/.config/gavel/config.toml (default: $GAVEL_CLUSTER)")
        ->type_name("CLUSTER");
    add_name(app, "--ca", options.target.tls.authorities,
             "CA certificates for verifying members (default: $GAVEL_CA, or the system's CAs)")
        ->type_name("FILE");
    add_name(app, "--cert", options.target.tls.certificate,
             "Client certificate for mutual TLS (default: $GAVEL_CERT)")
        ->type_name("FILE");
    add_name(app, "--cert-key", options.target.tls.key,
             "Private key of the client certificate (default: $GAVEL_CERT_KEY, NAME.key next to "
             "the certificate, or the certificate file)")
        ->type_name("FILE");
    auto* token_file = add_name(app, "--token-file", options.target.tls.token,
                                "File that contains the access token (default: $GAVEL_TOKEN_FILE)")
                           ->type_name("FILE");
    add_name(app, "--jwt-file", options.target.tls.jwt,
             "File that contains a JWT to sign in with, such as a Kubernetes service account token "
             "(default: $GAVEL_JWT_FILE)")
        ->type_name("FILE")
        ->excludes(token_file);
    add_choice(
        app, "-o,--output", {"table", "json", "jsonl", "value"},
        [&options](std::size_t chosen) {
            constexpr std::array formats{Format::table, Format::json, Format::jsonl, Format::value};
            options.format = formats.at(chosen);
        },
        "Output format (default: table)");
    add_choice(
        app, "--color", {"auto", "always", "never"},
        [&options](std::size_t chosen) {
            constexpr std::array colors{Color::automatic, Color::always, Color::never};
            options.color = colors.at(chosen);
        },
        "When to use colour; auto uses it on a terminal unless NO_COLOR is set or TERM is dumb "
        "(default: auto)");
    add_choice(
        app, "--exit-codes", {"plain", "distinct"},
        [&options](std::size_t chosen) { options.has_distinct_exit_codes = chosen == 1; },
        "With distinct, errors exit with 115 to 121 by kind instead of 125 (default: "
        "$GAVEL_EXIT_CODES, or plain)");
    add_lock_command(app, action);
    add_locks_commands(app, action);
    add_session_commands(app, action);
    add_config_commands(app, action);
    add_transaction_command(app, action);
    add_history_commands(app, action);
    add_watch_command(app, action);
    add_schema_commands(app, action);
    add_quota_commands(app, action);
    add_member_commands(app, action);
    add_cluster_commands(app, action);
    add_upgrade_command(app, action);
    add_restart_command(app, action);
    add_ready_command(app, action);
    add_wait_commands(app, action);
    add_playground_command(app, action);
    add_edit_command(app, action);
    add_backup_command(app, action);
    add_import_commands(app, action);
    add_cert_commands(app, action);
    add_access_commands(app, action);
    add_policy_commands(app, action);
    add_identity_commands(app, action);
    add_token_commands(app, action);
    add_issuer_commands(app, action);
    add_login_command(app, action);
    add_doctor_command(app, action);
    add_top_command(app, action);
    add_completion_command(app, action);
    for (auto* command : app.get_subcommands({})) {
        command->fallthrough();
        for (auto* nested : command->get_subcommands({})) nested->fallthrough();
    }
    // Only now, or every command would inherit it.
    app.footer("Run 'gavel help COMMAND' for the options and examples of a command.");
}

// What is no command of a person's: the shells' and the build's own calls.
std::optional<int> run_call(CLI::App& app, const std::vector<std::string>& arguments,
                            const Surroundings& surroundings) {
    if (arguments.empty()) return std::nullopt;
    if (arguments[0] == complete_call) {
        return answer_shell(describe_commands(app), std::span(arguments).subspan(1), surroundings);
    }
    if (arguments[0] == manual_call && arguments.size() == 2) {
        return write_manual(describe_commands(app), arguments[1]);
    }
    return std::nullopt;
}

// The other commands work however wrong the endpoints or the file of clusters are.
bool asks_a_member(const CLI::App& app) {
    constexpr std::array on_their_own{"cert", "completion", "login", "playground", "version"};
    return std::ranges::none_of(on_their_own,
                                [&](const char* name) { return app.got_subcommand(name); });
}

// A gavel within the command would else write to the default cluster, under this one's lock.
std::map<std::string, std::string> variables_for(const Target& flags) {
    if (flags.cluster.empty()) return {};
    return {{"GAVEL_CLUSTER", flags.cluster}, {"GAVEL_ENDPOINTS", ""}};
}

bool wants_color(Color color, bool is_terminal, bool no_color) {
    if (color == Color::automatic) return is_terminal && !no_color;
    return color == Color::always;
}

// Before it is known what was asked for.
int usage_error(const Surroundings& surroundings, const std::string& complaint) {
    const bool color =
        wants_color(Color::automatic, surroundings.err_is_terminal, surroundings.no_color);
    surroundings.err << Verbatim{painted("gavel:", Tone::bad, color)} << ' '
                     << printable(tls::redact_for_log(complaint)) << std::endl;
    return exit_usage;
}

// The command that the parser has reached; the root if there is none.
CommandNode parsed_command(const CLI::App& app) {
    CommandNode node = describe_commands(app);
    for (auto parsed = app.get_subcommands(); !parsed.empty();
         parsed = parsed.front()->get_subcommands()) {
        CommandNode nested = *node.find(parsed.front()->get_name());
        node = std::move(nested);
    }
    return node;
}

// CLI11's own message lists the arguments in reverse order.
std::string describe_unexpected(const CLI::App& app) {
    const std::string path = parsed_command(app).path;
    auto words = app.remaining(true);
    std::erase(words, "--");
    std::string text = words.size() == 1 ? "unexpected argument:" : "unexpected arguments:";
    std::string hint;
    for (const auto& word : words) {
        text += ' ' + word;
        if (hint.empty()) hint = hint_for_option(path, word);
    }
    if (hint.empty()) hint = "see gavel " + (path.empty() ? "" : path + ' ') + "--help";
    return text + "; " + hint;
}

// Help that nobody asked for is a usage error.
int print_help(const std::string& help, bool is_unasked, const Surroundings& surroundings) {
    std::ostream& stream = is_unasked ? surroundings.err : surroundings.out;
    stream << wrapped(help, surroundings.columns) << std::flush;
    if (is_unasked) return exit_usage;
    if (stream) return exit_success;
    surroundings.err << "gavel: cannot write to standard output" << std::endl;
    return exit_error;
}

std::vector<Endpoint> traced(std::vector<Endpoint> endpoints, const std::string& traceparent) {
    if (!parse_traceparent(traceparent)) return endpoints;
    for (Endpoint& endpoint : endpoints) endpoint.traceparent = traceparent;
    return endpoints;
}

}  // namespace

CommandNode describe_gavel() {
    GlobalOptions options;
    Action action;
    CLI::App app;
    build(app, options, action);
    return describe_commands(app);
}

Result<CommandWords, Complaint> read_gavel_words(const std::vector<std::string>& arguments) {
    GlobalOptions options;
    Action action;
    CLI::App app;
    build(app, options, action);
    return read_command_words(app, arguments);
}

int run_gavel(const std::vector<std::string>& arguments, const Surroundings& surroundings) {
    forget_ending_signals();
    std::optional<TerminalFilter> out_filter;
    std::optional<TerminalFilter> err_filter;
    if (surroundings.out_is_terminal) out_filter.emplace(surroundings.out);
    if (surroundings.err_is_terminal) err_filter.emplace(surroundings.err);
    GlobalOptions options;
    Action action;
    CLI::App app;
    build(app, options, action);
    if (const auto code = run_call(app, arguments, surroundings)) return *code;
    const auto words = read_command_words(app, arguments);
    if (!words) return usage_error(surroundings, words.error().text);
    const CommandWords& split = *words;
    if (split.asks_for_restore)
        return print_help(std::string(restore_instructions) + '\n', split.is_incomplete,
                          surroundings);
    try {
        parse_command_line(app, split.own);
    } catch (const CLI::CallForHelp&) {
        return print_help(help_text(parsed_command(app)), split.is_incomplete, surroundings);
    } catch (const CLI::ParseError& error) {
        const bool has_extras = dynamic_cast<const CLI::ExtrasError*>(&error) != nullptr;
        const std::string message = has_extras ? describe_unexpected(app) : error.what();
        // It would print a key.
        return usage_error(surroundings,
                           tls::holds_pem(message)
                               ? "an argument contains PEM data; pass the name of the file instead"
                               : message);
    }
    if (split.empty_command)
        return usage_error(surroundings,
                           "missing the command to run at the end of the command line");
    const std::string& codes = surroundings.exit_codes;
    if (!options.has_distinct_exit_codes && !codes.empty() && codes != "plain" &&
        codes != "distinct")
        return usage_error(surroundings, "GAVEL_EXIT_CODES must be 'plain' or 'distinct'");

    const auto destination =
        asks_a_member(app)
            ? find_destination(options.target, surroundings.target(), surroundings.places)
            : Destination();
    if (!destination) return usage_error(surroundings, destination.error().text);
    Context context{
        .out = surroundings.out,
        .err = surroundings.err,
        .out_is_terminal = surroundings.out_is_terminal,
        .color = wants_color(options.color, surroundings.out_is_terminal, surroundings.no_color),
        .err_color =
            wants_color(options.color, surroundings.err_is_terminal, surroundings.no_color),
        .format = options.format,
        .endpoints = traced(destination->endpoints, surroundings.traceparent),
        .cluster = destination->cluster,
        .command = split.command,
        .command_variables = variables_for(options.target),
        .held_lock = surroundings.held_lock,
        .held_token = surroundings.held_token,
        .held_session = surroundings.held_session,
        .author = surroundings.author,
        .find_author = surroundings.find_author,
        .is_dumb = surroundings.is_dumb,
        .flags = options.target,
        .variables = surroundings.target(),
        .places = surroundings.places,
        .columns = surroundings.columns};
    const int code = action(context);
    const auto credentials =
        context.endpoints.empty() ? nullptr : context.endpoints.front().credentials;
    if (credentials && credentials->saw_partial_response && code < exit_error &&
        !app.got_subcommand("lock") && !app.got_subcommand("diff") &&
        !app.got_subcommand("watch")) {
        context.say("the output omits entries that you do not have permission to read");
    }
    // Output that never arrived (a full disk) is not a success.
    context.out.flush();
    if (code == exit_error && options.has_distinct_exit_codes.value_or(codes == "distinct"))
        return context.distinct_code;
    if (context.out || code >= exit_error) return code;
    const int failed = context.fail("cannot write to standard output");
    return code == exit_success ? failed : code;
}

}  // namespace gavel::cli
