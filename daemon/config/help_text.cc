#include "daemon/config/help_text.h"

#include <sstream>

#include "base/utf8.h"
#include "daemon/config/settings.h"

namespace gavel::daemon {
namespace {

constexpr std::size_t text_column = 32;
constexpr std::size_t help_width = 100;

std::string render_row(const HelpRow& row) {
    const std::string term = "  " + row.term;
    std::string text = wrap_text(row.text, std::string(text_column, ' '), help_width);
    const std::size_t columns = count_characters(term);
    if (columns + 2 > text_column) return term + '\n' + text;
    return text.replace(0, columns, term);
}

// A default that depends on other options is described in the setting's own help.
HelpRow help_row(const Setting& setting) {
    const std::string standard = setting.value.show();
    return {"--" + setting.name + (setting.is_switch() ? "" : ' ' + setting.value.type),
            setting.help + setting.value.range +
                (standard.empty() ? "" : " Default: " + standard + '.')};
}

HelpGroup general_help() {
    return {"General",
            {{"--config FILE",
              "TOML file with any of the other options. Default: gaveld.toml in "
              "$CONFIGURATION_DIRECTORY, if that directory is named gavel and has the file."},
             {"--print-config",
              "Print the value and source of every option in TOML format, then exit."},
             {"--check-config",
              "Validate the options, the files that they name and the data directory, then exit. "
              "It opens no port, and is safe while the member runs."},
             {"--version", "Print the version and the newest supported format level, then exit."},
             {"-h, --help", "Print the help, then exit."}}};
}

}  // namespace

std::string wrap_text(std::string_view text, std::string_view prefix, std::size_t width) {
    std::istringstream words{std::string(text)};
    std::string lines;
    std::string line;
    for (std::string word; words >> word;) {
        if (!line.empty() && line.size() + 1 + word.size() > width) {
            lines += line + '\n';
            line.clear();
        }
        line.append(line.empty() ? prefix : " ").append(word);
    }
    return lines + line + '\n';
}

std::string render_help(const std::vector<HelpGroup>& groups) {
    std::string text;
    for (const HelpGroup& group : groups) {
        text += '\n' + group.title + ":\n";
        for (const HelpRow& row : group.rows) text += render_row(row);
    }
    return text;
}

std::vector<HelpGroup> option_help() {
    Options defaults;
    std::vector<HelpGroup> groups;
    for (const SettingGroup& group : setting_groups(defaults)) {
        HelpGroup& help = groups.emplace_back(HelpGroup{.title = group.title});
        for (const Setting& setting : group.settings) help.rows.push_back(help_row(setting));
    }
    groups.push_back(general_help());
    return groups;
}

std::string_view option_syntax() {
    return "Set an option with a flag (--peer-listen), an environment variable "
           "(GAVELD_PEER_LISTEN) or a key in the file of --config (peer-listen), in that order of "
           "precedence. Write sizes as 64MiB, and durations as 250ms, 15s, 2m or 1h. In a path, ~/ "
           "is the home directory. A relative path in the configuration file is relative to the "
           "directory of that file.";
}

std::string config_template() {
    std::string text =
        R"(## Configuration of gaveld.service. By default, the member serves only this host.
## A new installation sets require-access and socket-group, which admit root and the group gavel.
## After a change, run: systemctl restart gaveld
##
## For a cluster of several hosts, run gavel init, and install its files with gaveld-setup(8).
##
## Each commented option shows its default, or the form of its value if it has no fixed default.
## Relative paths are relative to the directory of this file.
## GAVELD_... variables in /etc/default/gaveld take precedence. See gaveld(8).
)";
    Options defaults;
    defaults.data_dir = "/var/lib/gavel";
    defaults.socket = "/run/gavel/gaveld.sock";
    // debian/maintain disables these lines on an installation that did not have them.
    Options installed = defaults;
    installed.access.is_required = true;
    installed.access.socket_group = "gavel";
    const std::vector<Setting> unset = settings_of(defaults);
    for (std::size_t at = 0; const Setting& setting : settings_of(installed)) {
        const bool is_set = setting.value.show() != unset[at++].value.show();
        // The default name is omitted, because a member of a cluster needs its own.
        const std::string standard = setting.name == "name" ? "" : setting.value.show();
        const std::string value = standard.empty() ? setting.value.type : standard;
        text += "\n" + wrap_text(setting.help + setting.value.range, "## ", help_width) +
                (is_set ? "" : "#") + setting.name + " = " +
                (setting.is_switch() ? value : '"' + value + '"') + '\n';
    }
    return text;
}

}  // namespace gavel::daemon
