#include "cli/arguments/help.h"

#include <algorithm>
#include <array>
#include <utility>

#include "cli/arguments/completion.h"
#include "cli/common/text.h"

namespace gavel::cli {
namespace {

constexpr std::array help_headings{
    std::pair{HelpGroup::keys, "Key commands"},
    std::pair{HelpGroup::locks, "Lock and session commands"},
    std::pair{HelpGroup::data, "Data management commands"},
    std::pair{HelpGroup::monitoring, "Monitoring commands"},
    std::pair{HelpGroup::cluster, "Cluster commands"},
    std::pair{HelpGroup::security, "Security commands"},
    std::pair{HelpGroup::other, "Other commands"},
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
        if (parameter.is_positional() && !parameter.choices.empty())
            help += " (one of: " + join_list(parameter.choices) + ')';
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
    for (const auto& [group, heading] : help_headings) {
        std::vector<const CommandNode*> listed;
        for (const auto& command : parent.commands) {
            if (command.details.group != group) continue;
            listed.insert(std::ranges::find(listed, parent.find(command.details.listed_before)),
                          &command);
        }
        text += '\n' + std::string(heading) + ":\n";
        for (const CommandNode* command : listed)
            text += help_row(command->name(), command->help, column);
    }
    return text;
}

struct Hint {
    std::string_view command;
    std::string_view word;  // This is the subcommand or option. An empty word matches any.
    std::string_view text;
};

// The first matching entry applies.
constexpr std::array command_hints{
    Hint{"unlock", "", "use 'gavel locks release', or 'gavel locks break' to force a release"},
    Hint{"snapshot", "", "use 'gavel backup FILE'; 'gavel help restore' explains how to restore"},
    Hint{"lease", "", "leases are called sessions; see 'gavel session --help'"},
    Hint{"health", "", "use 'gavel doctor', or 'gavel ready' for a health check"},
    Hint{"members", "", "use 'gavel member ls'"},
    Hint{"operator", "", "use 'gavel member ls' or 'gavel status'"},
    Hint{"defrag", "", "members reclaim disk space automatically"},
    Hint{"compact", "", "members compact history and storage automatically"},
    Hint{"alarm", "", "use 'gavel doctor'"},
    Hint{"endpoint", "status", "use 'gavel status'"},
    Hint{"endpoint", "", "use 'gavel doctor', or 'gavel ready' for a health check"},
    Hint{"kv", "get", "use 'gavel get KEY', or 'gavel ls PREFIX' for several keys"},
    Hint{"kv", "put", "use 'gavel put KEY VALUE'"},
    Hint{"kv", "delete", "use 'gavel rm KEY'"},
    Hint{"kv", "export", "use 'gavel export PREFIX/ DIR', or 'gavel backup FILE'"},
    Hint{"kv", "import", "use 'gavel import consul FILE'"},
    Hint{"kv", "", "use 'gavel get', 'gavel put', 'gavel rm' or 'gavel ls'"},
    Hint{"move-leader", "", "use 'gavel leader transfer'"},
    Hint{"elect", "", "use 'gavel lock NAME -- COMMAND'"},
    Hint{"auth", "", "see 'gavel access --help'"},
    Hint{"acl", "", "see 'gavel access --help'"},
    Hint{"user", "", "users are called identities; see 'gavel identity --help'"},
    Hint{"role", "", "roles are called policies; see 'gavel policy --help'"},
};

constexpr std::string_view hint_to_list = "to read all keys with a prefix, use 'gavel ls PREFIX'";
constexpr std::string_view hint_to_remove =
    "to remove all keys under a tree, use 'gavel rm -r TREE/'";
constexpr std::string_view hint_to_expire =
    "use --ttl DURATION for a key that expires, or --session for one that ends with a session";

constexpr std::array option_hints{
    Hint{"get", "--prefix", hint_to_list},
    Hint{"get", "--recurse", hint_to_list},
    Hint{"get", "-recurse", hint_to_list},
    Hint{"get", "--rev", "use --revision"},
    Hint{"rm", "--prefix", hint_to_remove},
    Hint{"rm", "--recurse", hint_to_remove},
    Hint{"ls", "--prefix", "the argument is already a prefix, so omit --prefix"},
    Hint{"watch", "--prefix", "the argument is already a prefix, so omit --prefix"},
    Hint{"put", "--lease", hint_to_expire},
};

std::string_view find_hint(const auto& hints, std::string_view command, std::string_view word) {
    const auto found = std::ranges::find_if(hints, [&](const Hint& hint) {
        return hint.command == command && (hint.word.empty() || hint.word == word);
    });
    return found == hints.end() ? std::string_view() : found->text;
}

}  // namespace

std::string help_text(const CommandNode& command) {
    const bool is_root = command.path.empty();
    std::string text = command.help + "\n\nUsage: gavel " + short_synopsis(command) + '\n';
    text += commands_help(command);
    text += parameters_help("Arguments", command.arguments);
    text += parameters_help(is_root ? "Global options" : "Options", command.options);
    if (const auto examples = command.details.examples; !examples.empty()) {
        text += "\nExamples:\n  ";
        for (const char c : examples) text += c == '\n' ? std::string("\n  ") : std::string(1, c);
        text += '\n';
    }
    if (!command.details.footer.empty()) text += '\n' + std::string(command.details.footer) + '\n';
    if (!is_root) text += "\nRun 'gavel --help' for global options such as --endpoint and -o.\n";
    return text;
}

std::string suggested_command(const Context& context, const std::vector<std::string>& words) {
    std::string line = "gavel";
    const auto add = [&line](const std::string& word) {
        line += ' ' + (word.empty() ? "''" : quote_for_bash(word, '\0'));
    };
    const auto add_option = [&add](const std::string& flag, const std::string& value) {
        if (value.empty()) return;
        add(flag);
        add(value);
    };
    const Target& flags = context.flags;
    add_option("--cluster", flags.cluster);
    for (const auto& endpoint : flags.endpoints) add_option("--endpoint", endpoint);
    for (const auto& [name, file] : tls_file_names)
        add_option(std::string("--") + name, flags.tls.*file);
    for (const auto& word : words) add(word);
    return line;
}

std::string_view hint_for_command(std::string_view command, std::string_view next_word) {
    return find_hint(command_hints, command, next_word);
}

std::string_view hint_for_option(std::string_view command, std::string_view option) {
    return find_hint(option_hints, command, option.substr(0, option.find('=')));
}

std::string hint_if_version_was_given(const Context& context, const Failure& failure,
                                      std::optional<std::uint64_t> revision,
                                      const std::string& key) {
    // A version counts the writes to one key, so it is small compared with most revisions.
    constexpr std::uint64_t likely_version_max = 100'000;
    if (failure.code != "compacted" || !revision || *revision > likely_version_max) return {};
    return std::to_string(*revision) +
           " looks like a version, but a revision is required; to list both, run: " +
           suggested_command(context, {"history", key});
}

}  // namespace gavel::cli
