#include "daemon/config/manual.h"

#include <array>
#include <utility>

#include "base/manual_page.h"
#include "daemon/config/help_text.h"
#include "daemon/recover/recover.h"

namespace gavel::daemon {
namespace {

void write_options(ManualPage& page) {
    for (const HelpGroup& group : option_help()) {
        page.subsection(group.title);
        for (const HelpRow& row : group.rows) page.item(row.term, row.text);
    }
}

constexpr std::array exit_codes{
    std::pair("0", "Normal exit."),
    std::pair("1", "The member failed to start, or gaveld recover failed."),
    std::pair("2", "Invalid option."),
    std::pair("65", "A committed command cannot be decoded; see --skip-slots."),
    std::pair("70",
              "Storage failed, the member's state differs from that of the other members, or the "
              "data directory is an outdated copy."),
    std::pair("78",
              "Replaces 1 if GAVEL_EXIT_CODES=distinct is set and a restart cannot help: the data "
              "directory is unusable, or incompatible with these options or this version."),
};

constexpr std::array signals{
    std::pair("SIGTERM, SIGINT",
              "Shut down gracefully: transfer leadership, let running requests finish, sync the "
              "log and exit. A second signal exits immediately, which is also safe."),
    std::pair("SIGHUP",
              "Reload the configuration. This applies the log level and the TLS certificates and "
              "keys, and reopens the audit file."),
};

}  // namespace

std::string manual() {
    ManualPage page(
        {.name = "gaveld",
         .section = 8,
         .date = GAVEL_DATE,
         .version = "gaveld " GAVEL_VERSION,
         .summary = "run a member of a Gavel cluster, a lock and configuration service"});
    page.section("SYNOPSIS");
    page.command("gaveld [OPTION...]");
    page.command("gaveld recover (--data-dir DIR | --backup FILE) [OPTION...]");
    page.section("DESCRIPTION");
    page.paragraph(
        "gaveld runs one member of a Gavel cluster. The members replicate sessions, locks and "
        "configuration keys with multi-Paxos, and serve them over HTTP. Without options, gaveld "
        "runs a single-member cluster on the loopback interface. The data directory stores the "
        "member's identity, so later starts do not need --name or --initial-cluster.");
    page.section("OPTIONS");
    page.paragraph(option_syntax());
    write_options(page);
    page.section("RECOVERY");
    page.lines(parse_recover_options(std::array{std::string("--help")})->print.value_or(""));
    page.section("SIGNALS");
    for (const auto& [name, text] : signals) page.item(name, text);
    page.section("EXIT STATUS");
    for (const auto& [code, text] : exit_codes) page.item(code, text);
    page.paragraph(
        "If an internal consistency check fails, the process aborts instead of returning a wrong "
        "result.");
    page.section("ENVIRONMENT");
    page.item("GAVELD_...", "Set the options described above.");
    page.item("STATE_DIRECTORY, XDG_STATE_HOME, HOME",
              "Determine the default of --data-dir: $STATE_DIRECTORY, otherwise "
              "$XDG_STATE_HOME/gavel, otherwise $HOME/.local/state/gavel.");
    page.item("CONFIGURATION_DIRECTORY",
              "If this directory is named gavel, its gaveld.toml is the default of --config.");
    page.section("FILES");
    page.item("/etc/gavel/gaveld.toml", "Configuration file of the systemd service.");
    page.item("/etc/default/gaveld",
              "GAVELD_... variables for the systemd service. They take precedence over the "
              "configuration file.");
    page.item("/var/lib/gavel", "Data directory of the systemd service.");
    page.section("SEE ALSO");
    page.paragraph("gavel(1), gaveld-restart(8)");
    return page.text();
}

}  // namespace gavel::daemon
