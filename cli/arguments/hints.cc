#include "cli/arguments/hints.h"

#include <algorithm>
#include <array>

#include "cli/arguments/completion.h"

namespace gavel::cli {
namespace {

struct Hint {
    std::string_view command;
    std::string_view word;  // This is the subcommand or option. An empty word matches any.
    std::string_view text;
};

// The first matching entry applies.
constexpr std::array command_hints{
    Hint{"unlock", "", "use 'gavel locks release', or 'gavel locks break' to force a release"},
    Hint{"export", "", "use 'gavel backup FILE', or 'gavel ls -o json' for keys and values"},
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
    Hint{"kv", "export", "use 'gavel backup FILE', or 'gavel ls -o json' for keys and values"},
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
    "to remove KEY and all keys that start with KEY/, use 'gavel rm -r KEY'";
constexpr std::string_view hint_to_expire =
    "keys expire with a session: create one with 'gavel session new --ttl DURATION' and pass its "
    "ID to --session";

constexpr std::array option_hints{
    Hint{"get", "--prefix", hint_to_list},
    Hint{"get", "--recurse", hint_to_list},
    Hint{"get", "-recurse", hint_to_list},
    Hint{"get", "--rev", "use --revision"},
    Hint{"rm", "--prefix", hint_to_remove},
    Hint{"rm", "--recurse", hint_to_remove},
    Hint{"ls", "--prefix", "the argument is already a prefix, so omit --prefix"},
    Hint{"watch", "--prefix", "the argument is already a prefix, so omit --prefix"},
    Hint{"put", "--ttl", hint_to_expire},
    Hint{"put", "--lease", hint_to_expire},
};

std::string_view find_hint(const auto& hints, std::string_view command, std::string_view word) {
    const auto found = std::ranges::find_if(hints, [&](const Hint& hint) {
        return hint.command == command && (hint.word.empty() || hint.word == word);
    });
    return found == hints.end() ? std::string_view() : found->text;
}

}  // namespace

std::string suggested_command(const Context& context, const std::vector<std::string>& words) {
    std::string line = "gavel";
    const auto add = [&line](const std::string& word) {
        line += ' ' + (word.empty() ? "''" : quote_for_bash(word, '\0'));
    };
    const auto add_option = [&add](const char* flag, const std::string& value) {
        if (value.empty()) return;
        add(flag);
        add(value);
    };
    const Target& flags = context.flags;
    add_option("--cluster", flags.cluster);
    for (const auto& endpoint : flags.endpoints) add_option("--endpoint", endpoint);
    add_option("--ca", flags.tls.authorities);
    add_option("--cert", flags.tls.certificate);
    add_option("--cert-key", flags.tls.key);
    add_option("--token-file", flags.tls.token);
    add_option("--jwt-file", flags.tls.jwt);
    for (const auto& word : words) add(word);
    return line;
}

std::string_view hint_for_command(std::string_view command, std::string_view next_word) {
    return find_hint(command_hints, command, next_word);
}

std::string_view hint_for_option(std::string_view command, std::string_view option) {
    return find_hint(option_hints, command, option.substr(0, option.find('=')));
}

void hint_if_version_was_given(const Context& context, const Failure& failure,
                               std::optional<std::uint64_t> revision, const std::string& key) {
    // A version counts the writes to one key, so it is small compared with most revisions.
    constexpr std::uint64_t likely_version_max = 100'000;
    if (failure.code != "compacted" || !revision || *revision > likely_version_max) return;
    context.say(std::to_string(*revision) +
                " looks like a version, but a revision is required; to list both, run: " +
                suggested_command(context, {"history", key}));
}

}  // namespace gavel::cli
