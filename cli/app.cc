#include "cli/app.h"
#include "cli/arguments/help.h"

#include <CLI/CLI.hpp>
#include <memory>
#include <optional>
#include <ostream>
#include <span>

#include "base/command_line.h"
#include "base/traceparent.h"
#include "cli/arguments/command_words.h"
#include "cli/arguments/manual.h"
#include "cli/client/destination.h"
#include "cli/commands.h"
#include "cli/commands/completion_command.h"
#include "cli/common/text.h"
#include "cli/exit_code.h"
#include "cli/output/streams.h"
#include "cli/process/signals.h"
#include "cli/runner.h"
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
    bool no_discover = false;
};

constexpr CommandDetails gavel_details{
    .examples =
        "gavel playground\n"
        "gavel put app/motd 'Hello'\n"
        "gavel get app/motd\n"
        "gavel lock deploy -- ./deploy.sh\n"
        "gavel --endpoint https://n1.example.com:7400 --ca ca.crt doctor",
    .footer = "Run 'gavel help COMMAND' for the options and examples of a command."};

void add_global_options(Command& app, GlobalOptions& options) {
    app.set_help_flag("-h,--help", "Show this help");
    app.fallthrough();
    app.add_list("--endpoint", options.target.endpoints,
                 "URL of a member; repeatable (default: $GAVEL_ENDPOINTS, or the local member)")
        ->type_name("URL");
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
    app.add_name("--cluster", options.target.cluster,
                 "Named cluster from ~/.config/gavel/config.toml (default: $GAVEL_CLUSTER)")
        ->type_name("CLUSTER");
    app.add_flag("--no-discover", options.no_discover,
                 "Use only the given endpoints, not the addresses that the cluster advertises "
                 "(or set GAVEL_DISCOVER=false)");
    app.add_file("--ca", options.target.tls.authorities,
                 "CA certificates for verifying members (default: $GAVEL_CA, or the system's CAs)");
    app.add_file("--cert", options.target.tls.certificate,
                 "Client certificate for mutual TLS (default: $GAVEL_CERT)");
    app.add_file(
        "--cert-key", options.target.tls.key,
        "Private key of the client certificate (default: $GAVEL_CERT_KEY, NAME.key next to "
        "the certificate, or the certificate file)");
    auto* token_file =
        app.add_file("--token-file", options.target.tls.token,
                     "File that contains the access token (default: $GAVEL_TOKEN_FILE)");
    app.add_file(
           "--jwt-file", options.target.tls.jwt,
           "File that contains a JWT to sign in with, such as a Kubernetes service account token "
           "(default: $GAVEL_JWT_FILE)")
        ->excludes(token_file);
    app.add_choice("-o,--output", options.format,
                   {{"table", Format::table},
                    {"json", Format::json},
                    {"jsonl", Format::jsonl},
                    {"value", Format::value}},
                   "Output format (default: table)");
    app.add_choice(
        "--color", options.color,
        {{"auto", Color::automatic}, {"always", Color::always}, {"never", Color::never}},
        "When to use colour; auto uses it on a terminal unless NO_COLOR is set or TERM is dumb "
        "(default: auto)");
    app.add_choice("--exit-codes", options.has_distinct_exit_codes,
                   {{"plain", false}, {"distinct", true}},
                   "With distinct, errors exit with 115 to 121 by kind instead of 125 (default: "
                   "$GAVEL_EXIT_CODES, or plain)");
}

// The parser with all commands, and the global options that it fills.
struct Gavel {
    Gavel() {
        add_global_options(app, options);
        for (const auto add_commands : command_list) add_commands(app);
        app.validate_arguments();
    }

    GlobalOptions options{};
    Command app{"gavel", "Command-line client for Gavel, a lock and configuration service",
                gavel_details};
};

// What is no command of a person's: the shells' and the build's own calls.
std::optional<int> run_call(const Command& app, const std::vector<std::string>& arguments,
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

// An unset variable in a template or script must not select the default cluster or identity.
void check_variables(const Surroundings& surroundings) {
    if (!surroundings.blank_variables.empty())
        throw CommandFailure(surroundings.blank_variables.front() +
                             " is empty; give it a value, or unset it");
    if (!surroundings.endpoint_list.empty() && split_endpoints(surroundings.endpoint_list).empty())
        throw CommandFailure("GAVEL_ENDPOINTS has no endpoint; give it a value, or unset it");
    if (!surroundings.fingerprint.empty() && !is_cluster_fingerprint(surroundings.fingerprint))
        throw CommandFailure("GAVEL_CLUSTER_FINGERPRINT must be 8 lowercase hexadecimal digits");
    const std::string& discover = surroundings.discover;
    if (!discover.empty() && discover != "true" && discover != "false")
        throw CommandFailure("GAVEL_DISCOVER must be 'true' or 'false'");
}

bool wants_color(Color color, bool is_terminal, bool no_color) {
    if (color == Color::automatic) return is_terminal && !no_color;
    return color == Color::always;
}

// CLI11's own message lists the arguments in reverse order.
std::string describe_unexpected(const Command& app) {
    const std::string path = describe_commands(app.selected()).path;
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

std::vector<Endpoint> endpoints_of(const Destination& destination, bool discovers,
                                   const Surroundings& surroundings) {
    if (destination.endpoints.empty()) return {};  // The command needs no cluster.
    const std::string& traceparent = surroundings.traceparent;
    const auto cluster = std::make_shared<ClusterView>(destination.fingerprint, discovers);
    std::vector<Endpoint> endpoints = destination.endpoints;
    cluster->inherit(surroundings.discovery_file, endpoints.front());
    for (Endpoint& endpoint : endpoints) {
        endpoint.cluster = cluster;
        if (parse_traceparent(traceparent)) endpoint.traceparent = traceparent;
    }
    return endpoints;
}

// A failure that leaves this function came before the command ran, and is a usage error.
int run_command_line(Gavel& gavel, const std::vector<std::string>& arguments,
                     const Surroundings& surroundings) {
    auto& [options, app] = gavel;
    const CommandWords split = read_command_words(app, arguments);
    if (split.asks_for_restore)
        return print_help(std::string(restore_instructions) + '\n', split.is_incomplete,
                          surroundings);
    try {
        parse_command_line(app, split.own);
    } catch (const CLI::CallForHelp&) {
        return print_help(help_text(describe_commands(app.selected())), split.is_incomplete,
                          surroundings);
    } catch (const CLI::ParseError& error) {
        const bool has_extras = dynamic_cast<const CLI::ExtrasError*>(&error) != nullptr;
        const std::string message = has_extras ? describe_unexpected(app) : error.what();
        // It would print a key.
        throw CommandFailure(
            tls::holds_pem(message)
                ? "an argument contains PEM data; pass the name of the file instead"
                : message);
    }
    if (split.empty_command)
        throw CommandFailure("missing the command to run at the end of the command line");
    const std::string& codes = surroundings.exit_codes;
    if (!options.has_distinct_exit_codes && !codes.empty() && codes != "plain" &&
        codes != "distinct")
        throw CommandFailure("GAVEL_EXIT_CODES must be 'plain' or 'distinct'");

    const Command& command = app.selected();
    const Reach reach = command.details().reach;
    if (reach != Reach::none) check_variables(surroundings);
    const bool discovers =
        !options.no_discover && surroundings.discover != "false" && reach != Reach::given_members;
    const auto destination =
        reach == Reach::cluster || reach == Reach::given_members
            ? find_destination(options.target, surroundings.target(), surroundings.places)
            : Destination();
    Context context(surroundings);
    context.color = wants_color(options.color, surroundings.out_is_terminal, surroundings.no_color);
    context.err_color =
        wants_color(options.color, surroundings.err_is_terminal, surroundings.no_color);
    context.format = options.format;
    context.endpoints = endpoints_of(destination, discovers, surroundings);
    context.cluster = destination.cluster;
    context.command = split.command;
    context.flags = options.target;
    const int code = run_action(context, command.action());
    const auto credentials =
        context.endpoints.empty() ? nullptr : context.endpoints.front().credentials;
    if (credentials && credentials->saw_partial_response && code < exit_error &&
        command.details().reports_omissions) {
        context.say("the output omits entries that you do not have permission to read");
    }
    // Output that never arrived (a full disk) is not a success.
    context.out.flush();
    if (code == exit_error && options.has_distinct_exit_codes.value_or(codes == "distinct"))
        return context.distinct_code;
    if (context.out || code >= exit_error) return code;
    const int failed = context.report(CommandFailure("cannot write to standard output"));
    return code == exit_success ? failed : code;
}

}  // namespace

CommandNode describe_gavel() { return describe_commands(Gavel().app); }

CommandWords read_gavel_words(const std::vector<std::string>& arguments) {
    return read_command_words(Gavel().app, arguments);
}

int run_gavel(const std::vector<std::string>& arguments, const Surroundings& surroundings) {
    forget_ending_signals();
    std::optional<TerminalFilter> out_filter;
    std::optional<TerminalFilter> err_filter;
    if (surroundings.out_is_terminal) out_filter.emplace(surroundings.out);
    if (surroundings.err_is_terminal) err_filter.emplace(surroundings.err);
    Gavel gavel;
    if (const auto code = run_call(gavel.app, arguments, surroundings)) return *code;
    try {
        return run_command_line(gavel, arguments, surroundings);
    } catch (const CommandFailure& failure) {
        const bool color =
            wants_color(Color::automatic, surroundings.err_is_terminal, surroundings.no_color);
        surroundings.err << Verbatim{painted("gavel:", Tone::bad, color)} << ' '
                         << printable(tls::redact_for_log(failure.message)) << std::endl;
        return exit_usage;
    }
}

}  // namespace gavel::cli
