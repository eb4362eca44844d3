#include "cli/arguments/help.h"

#include <algorithm>
#include <array>
#include <utility>

#include "cli/common/text.h"

namespace gavel::cli {
namespace {

using HelpEntry = std::pair<std::string_view, std::string_view>;

// Each entry is a heading of `gavel --help` with its commands.
constexpr std::array command_groups{
    HelpEntry{"Key commands", "get put rm ls edit txn watch history diff rollback"},
    HelpEntry{"Lock and session commands", "lock locks session"},
    HelpEntry{"Data management commands", "schema quota backup import"},
    HelpEntry{"Monitoring commands", "status doctor top ready wait"},
    HelpEntry{"Cluster commands", "member leader restart upgrade"},
    HelpEntry{"Security commands", "cert access identity policy token issuer login"},
    HelpEntry{"Other commands", "playground completion version"},
};

constexpr std::array command_examples{
    HelpEntry{"",
              "gavel playground\n"
              "gavel put app/motd 'Hello'\n"
              "gavel get app/motd\n"
              "gavel lock deploy -- ./deploy.sh\n"
              "gavel --endpoint https://n1.example.com:7400 --ca ca.crt doctor"},
    HelpEntry{"get", "gavel get app/motd\ngavel get app/motd -o json"},
    HelpEntry{"put",
              "gavel put app/motd 'Hello'\n"
              "gavel put app/db --file db.json --reason 'Raise the pool size'\n"
              "gavel put app/owner web-1 --if-absent"},
    HelpEntry{"rm", "gavel rm app/motd\ngavel rm -r app --dry-run\ngavel rm -r app"},
    HelpEntry{"ls", "gavel ls app/\ngavel ls app/ -o value"},
    HelpEntry{"edit", "gavel edit app/db"},
    HelpEntry{"txn", "gavel txn transaction.json"},
    HelpEntry{"watch",
              "gavel watch app/\n"
              "gavel watch --locks deploy -o jsonl\n"
              "gavel watch --key app/db --snapshot --exec systemctl reload app"},
    HelpEntry{"history", "gavel history app/db --limit 10"},
    HelpEntry{"diff", "gavel diff app/db\ngavel diff app/db --from 6328759594012"},
    HelpEntry{"rollback",
              "gavel rollback app/db --to 6328759594012\n"
              "gavel rollback app/ --to 6328759594012 --dry-run"},
    HelpEntry{"lock",
              "gavel lock deploy -- ./deploy.sh\n"
              "gavel lock nightly-report --no-wait -- ./report.sh\n"
              "gavel lock builds --limit 3 --timeout 10m -- make"},
    HelpEntry{"locks", "gavel locks ls\ngavel locks show deploy"},
    HelpEntry{"locks release", "gavel locks release deploy --session s12"},
    HelpEntry{"locks break", "gavel locks break deploy --reason 'The holder hangs' --ask-first"},
    HelpEntry{"session",
              "gavel session new --ttl 30s -o value\n"
              "gavel put nodes/web-1 up --session s12\n"
              "gavel session keep s12"},
    HelpEntry{"schema", "gavel schema check app/ schema.json\ngavel schema set app/ schema.json"},
    HelpEntry{"quota", "gavel quota set app/ --bytes 64MiB --keys 10000\ngavel quota ls"},
    HelpEntry{"backup",
              "gavel backup gavel.backup\ngavel backup /var/backups/gavel --keep 24 --every 1h"},
    HelpEntry{"import",
              "gavel import consul export.json --dry-run\ngavel import etcd export.json --to app"},
    HelpEntry{"status", "gavel status --endpoints n1:7400,n2:7400,n3:7400"},
    HelpEntry{"doctor", "gavel doctor\ngavel doctor -o json"},
    HelpEntry{"wait",
              "gavel wait cluster --voters 3 --timeout 1m\ngavel wait key app/state --value ready"},
    HelpEntry{"member", "gavel member ls\ngavel member rm n4 --dry-run"},
    HelpEntry{"member add", "gavel member add n4 --peer-address n4.example.com:7500 --voter"},
    HelpEntry{"member replace", "gavel member replace n1,n2,n4 --dry-run"},
    HelpEntry{"leader", "gavel leader transfer n2"},
    HelpEntry{"restart", "gavel restart -- systemctl restart gaveld"},
    HelpEntry{"upgrade", "gavel upgrade --dry-run\ngavel upgrade"},
    HelpEntry{"cert",
              "gavel cert ca\n"
              "gavel cert member n1 --host n1.example.com,10.0.0.1\n"
              "gavel cert client alice"},
    HelpEntry{"access",
              "gavel --endpoint unix:/run/gavel/gaveld.sock access enable\n"
              "gavel access can ci write app/motd"},
    HelpEntry{"identity",
              "gavel identity set ci --policy deployer --limit sessions=50\n"
              "gavel identity usage ci"},
    HelpEntry{"policy",
              "gavel policy set deployer --config app/=read,write\n"
              "gavel policy set team --config 'apps/${identity}/=read,write' --limit locks=100"},
    HelpEntry{"token",
              "gavel token create ci --ttl 720h --file ci.token\n"
              "gavel --token-file ci.token token rotate"},
    HelpEntry{
        "issuer",
        "gavel issuer set ci --issuer https://ci.example.com --audience gavel --keys jwks.json\n"
        "gavel issuer set ci --rule 'deployer:sub=repo:acme/shop:*'\n"
        "gavel --jwt-file job.jwt access status"},
    HelpEntry{"issuer set",
              "gavel issuer set k8s --rule 'payments:sub=system:serviceaccount:payments:*'\n"
              "gavel issuer set k8s --rule 'team-${/kubernetes.io/namespace}'\n"
              "gavel issuer set k8s --keys new-jwks.json"},
    HelpEntry{"login",
              "gavel login prod --token-file ci.token\n"
              "gavel login staging --endpoint https://n1.example.com --jwt-file job.jwt"},
};

std::string help_row(const std::string& term, const std::string& text, std::size_t column) {
    const std::string head = "  " + term;
    if (width(head) + 2 > column) return head + '\n' + std::string(column, ' ') + text + '\n';
    return head + std::string(column - width(head), ' ') + text + '\n';
}

std::string parameters_help(const std::string& heading, const std::vector<Parameter>& parameters) {
    constexpr std::size_t column = 30;  // wrapped() continues long lines at this column.
    std::string text = parameters.empty() ? "" : '\n' + heading + ":\n";
    for (const auto& parameter : parameters) {
        std::string help = parameter.help;
        if (parameter.is_positional() && !parameter.choices.empty()) {
            for (const char* separator = " (one of: "; const auto& choice : parameter.choices)
                help += std::exchange(separator, ", ") + choice;
            help += ')';
        }
        if (parameter.required && !parameter.is_positional()) help += " (required)";
        text += help_row(parameter.term(), help, column);
    }
    return text;
}

std::string commands_help(const CommandNode& parent) {
    constexpr std::size_t column = 14;
    std::string text;
    if (!parent.path.empty()) {
        if (!parent.commands.empty()) text = "\nCommands:\n";
        for (const auto& command : parent.commands)
            text += help_row(command.name(), command.help, column);
        return text;
    }
    for (auto [heading, names] : command_groups) {
        text += '\n' + std::string(heading) + ":\n";
        while (!names.empty()) {
            const std::string_view name = names.substr(0, names.find(' '));
            names.remove_prefix(std::min(name.size() + 1, names.size()));
            if (const CommandNode* command = parent.find(name))
                text += help_row(command->name(), command->help, column);
        }
    }
    return text;
}

}  // namespace

std::string_view examples_of(std::string_view path) {
    const auto found = std::ranges::find(command_examples, path, &HelpEntry::first);
    return found == command_examples.end() ? std::string_view() : found->second;
}

std::string help_text(const CommandNode& command) {
    const bool is_root = command.path.empty();
    std::string text = command.help + "\n\nUsage: gavel " + short_synopsis(command) + '\n';
    text += commands_help(command);
    text += parameters_help("Arguments", command.arguments);
    text += parameters_help(is_root ? "Global options" : "Options", command.options);
    if (const auto examples = examples_of(command.path); !examples.empty()) {
        text += "\nExamples:\n  ";
        for (const char c : examples) text += c == '\n' ? std::string("\n  ") : std::string(1, c);
        text += '\n';
    }
    if (!command.footer.empty()) text += '\n' + command.footer + '\n';
    if (!is_root) text += "\nRun 'gavel --help' for global options such as --endpoint and -o.\n";
    return text;
}

}  // namespace gavel::cli
