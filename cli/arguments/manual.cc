#include "cli/arguments/manual.h"

#include <array>
#include <fstream>

#include "base/manual_page.h"
#include "cli/common/text.h"
#include "cli/exit_code.h"

namespace gavel::cli {

namespace {

struct Entry {
    std::string_view term;
    std::string_view text;
};

constexpr std::array exit_codes{
    Entry{"0", "Success."},
    Entry{"1",
          "txn: a condition was false, so the else branch ran. doctor: a problem was found. "
          "restart: nothing was restarted. ready, member can-stop: the answer is no."},
    Entry{"2", "Usage error, such as an unknown command or an invalid option."},
    Entry{"114", "The command was stopped at the time limit of --hold-at-most."},
    Entry{"115 to 121",
          "Used instead of 125 with --exit-codes distinct. 115: invalid request. 116: limit or "
          "quota reached. 117: permission denied. 118: the outcome of a write is unknown. 119: no "
          "member was available, and nothing was changed. 120: conflict or failed precondition. "
          "121: not found."},
    Entry{"122", "The lock was lost while the command ran, or before it was started."},
    Entry{"123", "The lock is held by another session (--no-wait)."},
    Entry{"124", "Timed out waiting for a lock, for a restarted member, or in gavel wait."},
    Entry{
        "125",
        "Any other server or connection error, or a --dry-run of a change that would be rejected."},
    Entry{"126, 127", "The command to run is not executable (126) or was not found (127)."},
    Entry{"128+n", "Signal n terminated the command, or terminated gavel while it was waiting."},
    Entry{"other", "The exit code of the command that gavel ran."},
};

constexpr std::array environment{
    Entry{"GAVEL_ENDPOINTS",
          "Comma-separated URLs of members, used unless --endpoint or --cluster is given. If no "
          "endpoint is set, gavel uses the default cluster in config.toml, then the local Unix "
          "socket, then http://127.0.0.1:7400."},
    Entry{"GAVEL_CLUSTER",
          "Named cluster from config.toml, used unless --endpoint or --cluster is given. It cannot "
          "be combined with GAVEL_ENDPOINTS."},
    Entry{"GAVEL_CLUSTER_FINGERPRINT",
          "Fingerprint of the only cluster to use, as in the Gavel-Cluster response header. By "
          "default, it is the one that gavel login saved, or else that of the first response."},
    Entry{"GAVEL_DISCOVER", "The value false has the effect of --no-discover."},
    Entry{"GAVEL_DISCOVERY_FILE",
          "File with the members' advertised addresses, which gavel lock and gavel watch --exec "
          "provide to the command that they run."},
    Entry{"XDG_CONFIG_HOME, HOME",
          "Named clusters are read from $XDG_CONFIG_HOME/gavel/config.toml, or else from "
          "$HOME/.config/gavel/config.toml."},
    Entry{"GAVEL_CA, GAVEL_CERT, GAVEL_CERT_KEY",
          "Defaults for --ca, --cert and --cert-key. If any of them is set, the default endpoint "
          "and endpoints without a scheme use https://."},
    Entry{"GAVEL_TOKEN_FILE", "Default for --token-file. The file is read again for each request."},
    Entry{"GAVEL_JWT_FILE",
          "Default for --jwt-file. gavel exchanges the JWT for an access token, which it keeps in "
          "memory and renews. It cannot be combined with GAVEL_TOKEN_FILE."},
    Entry{"GAVEL_LOCK_NAME, GAVEL_LOCK_TOKEN",
          "The lock and fencing token that --guard uses. gavel lock sets them for the command that "
          "it runs."},
    Entry{"GAVEL_RUN_LABEL, GAVEL_RUN_ATTEMPT",
          "The label of the run, and its attempt, counted from 1. gavel lock sets them with --once "
          "or --every."},
    Entry{"GAVEL_SESSION",
          "The caller's own session, which gavel session end and gavel locks release end without "
          "waiting. gavel lock sets it for the command that it runs."},
    Entry{"GAVEL_ENCLOSING_SESSIONS",
          "Comma-separated sessions of all enclosing gavel lock commands. A lock that would wait "
          "for one of them fails with deadlock."},
    Entry{"GAVEL_AUTHOR",
          "Default for --author. If neither is set, the user name and host name are recorded. The "
          "cluster does not verify the author."},
    Entry{"GAVEL_EXIT_CODES", "Default for --exit-codes: plain or distinct."},
    Entry{"TRACEPARENT", "W3C trace context to send with each request."},
    Entry{"NO_COLOR", "If set and not empty, disables colour unless --color always is given."},
    Entry{"TERM", "The value dumb also disables colour."},
    Entry{"VISUAL, EDITOR",
          "The editor for gavel edit. VISUAL takes precedence; the default is vi."},
    Entry{"TMPDIR", "Directory for the temporary file of gavel edit."},
};

std::string sentence(std::string text) {
    if (!text.empty() && text.back() != '.') text += '.';
    return text;
}

ManualPage begin_page(const std::string& name, const std::string& summary) {
    return ManualPage({.name = name,
                       .date = GAVEL_DATE,
                       .version = "gavel " GAVEL_VERSION,
                       .summary = lower(summary.substr(0, 1)) + summary.substr(1)});
}

void write_parameters(ManualPage& page, const CommandNode& command, bool with_help) {
    for (const auto* list : {&command.arguments, &command.options}) {
        for (const auto& parameter : *list) {
            const bool is_help = !parameter.flags.empty() && parameter.flags.back() == "--help";
            if (is_help && !with_help) continue;
            std::string text = sentence(parameter.help);
            if (parameter.is_positional() && !parameter.choices.empty())
                text += " One of: " + join_list(parameter.choices, " ") + '.';
            page.item(parameter.term(), text);
        }
    }
}

void write_command(ManualPage& page, const CommandNode& command) {
    page.paragraph(sentence(command.help));
    if (!command.details.manual.empty()) page.paragraph(command.details.manual);
    if (!command.details.footer.empty()) page.lines(command.details.footer);
    write_parameters(page, command, false);
    if (const auto examples = command.details.examples; !examples.empty()) {
        page.paragraph("Examples:");
        page.lines(examples);
    }
}

void write_synopsis(ManualPage& page, const CommandNode& command) {
    if (command.commands.empty()) page.command("gavel " + synopsis(command));
    for (const auto& nested : command.commands) page.command("gavel " + synopsis(nested));
}

NamedPage page_on(const CommandNode& command) {
    const std::string name = "gavel-" + command.name();
    auto page = begin_page(name, command.help);
    page.section("SYNOPSIS");
    write_synopsis(page, command);
    page.section("DESCRIPTION");
    write_command(page, command);
    for (const auto& nested : command.commands) {
        page.subsection("gavel " + synopsis(nested));
        write_command(page, nested);
    }
    page.section("SEE ALSO");
    page.paragraph("gavel(1) for global options, environment variables and exit codes; gaveld(8).");
    return {name + ".1", page.text()};
}

NamedPage page_on_all(const CommandNode& tree) {
    auto page =
        begin_page("gavel", "command-line client for the Gavel lock and configuration service");
    page.section("SYNOPSIS");
    page.command("gavel [OPTION...] COMMAND [ARGUMENT...]");
    page.section("DESCRIPTION");
    page.paragraph(
        "gavel is a client for the HTTP API of gaveld. Any member can serve any request, so one "
        "endpoint is enough. With several endpoints, gavel tries the next one if a member refuses "
        "or drops the connection, does not respond, or has no leader. Data goes to standard output "
        "and messages to standard error. A server error is printed as one line with the error "
        "code, the details and the request ID, which you can search for in the server's log.");
    page.section("COMMANDS");
    for (const auto& command : tree.commands) {
        page.item("gavel-" + command.name() + "(1)", sentence(command.help));
    }
    page.section("OPTIONS");
    page.paragraph(
        "These options apply to every command and can be given before or after its name.");
    write_parameters(page, tree, true);
    page.section("EXAMPLES");
    page.lines(tree.details.examples);
    page.section("EXIT STATUS");
    for (const auto& [code, text] : exit_codes) page.item(code, text);
    page.section("ENVIRONMENT");
    for (const auto& [name, text] : environment) page.item(name, text);
    page.section("SEE ALSO");
    page.paragraph("gaveld(8)");
    return {"gavel.1", page.text()};
}

}  // namespace

std::vector<NamedPage> manual_pages(const CommandNode& tree) {
    std::vector<NamedPage> pages{page_on_all(tree)};
    for (const auto& command : tree.commands) pages.push_back(page_on(command));
    return pages;
}

int write_manual(const CommandNode& tree, const std::filesystem::path& folder) {
    for (const auto& page : manual_pages(tree)) {
        std::ofstream out(folder / page.file, std::ios::trunc);
        out << page.text << std::flush;
        if (!out) return exit_error;
    }
    return exit_success;
}

}  // namespace gavel::cli
