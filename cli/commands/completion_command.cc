#include "cli/commands/completion_command.h"

#include <absl/strings/str_replace.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <nlohmann/json.hpp>
#include <ostream>

#include "base/hex.h"
#include "cli/arguments/completion.h"
#include "cli/arguments/completion_scripts.h"
#include "cli/client/client.h"
#include "cli/client/destination.h"
#include "cli/client/endpoint.h"
#include "cli/command_failure.h"
#include "cli/commands.h"
#include "cli/common/json.h"
#include "cli/common/text.h"
#include "cli/exit_code.h"

namespace gavel::cli {

namespace {

using Kind = Completion::Kind;
using Candidates = std::vector<Completion::Candidate>;
using Clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

// A person waits for the answer with a finger on TAB.
constexpr milliseconds completion_patience{800};
constexpr milliseconds attempt_limit{400};
constexpr std::size_t names_max = 200;

nlohmann::json ask(const std::vector<Endpoint>& endpoints, const std::string& target) {
    const auto deadline = Clock::now() + completion_patience;
    for (const auto& endpoint : endpoints) {
        const auto left = std::chrono::floor<milliseconds>(deadline - Clock::now());
        if (left <= milliseconds{0}) break;
        const auto answer =
            Client({endpoint})
                .attempt({.target = target, .attempt_limit = std::min(left, attempt_limit)});
        if (!answer || answer->status != 200) continue;
        auto document = parse_json(answer->body);
        if (document.is_object()) return document;
    }
    return nlohmann::json::object();
}

std::string holder_of(const nlohmann::json& lock) {
    const auto holders = array_in(lock, "holders");
    if (holders.empty()) return "free";
    return "held by " + text_of(holders.front(), "session");
}

// Says where the cluster lists the names of one kind.
struct NameList {
    Kind kind;
    const char* target;
    const char* list;  // This member of the response has the items.
    const char* word;  // These are members of an item.
    const char* help;
};

constexpr std::array name_lists{
    NameList{Kind::keys, "/v1/config?keys_only=true&", "items", "key", ""},
    NameList{Kind::locks, "/v1/locks?", "locks", "name", ""},
    NameList{Kind::sessions, "/v1/sessions?", "sessions", "id", "name"},
    NameList{Kind::members, "/v1/members", "members", "name", "role"},
    NameList{Kind::identities, "/v1/access/identities?", "identities", "name", ""},
    NameList{Kind::policies, "/v1/access/policies?", "policies", "name", ""},
    NameList{Kind::issuers, "/v1/access/issuers?", "issuers", "name", ""},
    NameList{Kind::tokens, "/v1/access/tokens?", "tokens", "id", "identity"}};

// The names that the cluster has. What this member knows will do: `stale` needs no leader.
Candidates names_of(const Completion& wanted, const std::vector<Endpoint>& endpoints) {
    const auto& [kind, path, list, word, help] =
        *std::ranges::find(name_lists, wanted.kind, &NameList::kind);
    std::string target = path;
    if (kind != Kind::members) target += "consistency=stale&limit=" + std::to_string(names_max);
    if (kind == Kind::keys || kind == Kind::locks)
        target += "&prefix=" + percent_encode(wanted.partial);
    const auto document = ask(endpoints, target);
    Candidates found;
    for (const auto& item : array_in(document, list)) {
        const std::string name = text_of(item, word);
        if (found.size() == names_max || !name.starts_with(wanted.partial)) continue;
        found.push_back({name, kind == Kind::locks ? holder_of(item) : text_of(item, help)});
    }
    // A shell types what all candidates share. Those that were left out may not share it.
    if (found.empty() || text_of(document, "next_cursor").empty()) return found;
    if (found.size() == names_max) found.pop_back();
    found.push_back({wanted.partial + "…", "more results not shown"});
    return found;
}

Candidates candidates_of(const Completion& wanted, const Surroundings& surroundings) try {
    const SearchPaths& places = surroundings.places;
    if (wanted.kind == Kind::words || wanted.kind == Kind::nothing) return wanted.candidates;
    if (wanted.kind != Kind::clusters)
        return names_of(wanted,
                        find_destination(wanted.target, surroundings.target(), places).endpoints);
    const auto all = read_named_clusters(places.clusters_file, places.home);
    Candidates found;
    for (const auto& [name, cluster] : all.by_name) {
        if (name.starts_with(wanted.partial)) found.push_back({name, cluster.endpoints.front()});
    }
    return found;
} catch (const CommandFailure&) {
    return {};
}

// As the shell reads it: bash a word, quoted, without what it keeps of the word by itself; fish and
// zsh a word and what to say of it.
std::string line_for_shell(Shell shell, const CommandLine& line, const std::string& word,
                           const std::string& help) {
    if (shell == Shell::bash) return quote_for_bash(word.substr(line.kept), line.open_quote);
    if (shell == Shell::fish) return word + (help.empty() ? "" : "\t" + help);
    return absl::StrReplaceAll(word, {{":", "\\:"}, {"\\", "\\\\"}}) +
           (help.empty() ? "" : ":" + help);
}

std::vector<std::pair<std::string, Shell>> shells() {
    return {{"bash", Shell::bash}, {"zsh", Shell::zsh}, {"fish", Shell::fish}};
}

void print_completion_script(const Context& context, Shell shell) {
    context.out << completion_script(shell);
}

}  // namespace

int answer_shell(const CommandNode& tree, std::span<const std::string> arguments,
                 const Surroundings& surroundings) {
    const auto known = shells();
    const auto named = std::ranges::find(known, arguments.empty() ? "" : arguments[0],
                                         &std::pair<std::string, Shell>::first);
    if (named == known.end()) return exit_usage;
    const Shell shell = named->second;
    arguments = arguments.subspan(1);

    std::vector<std::string> words(arguments.begin(), arguments.end());
    CommandLine line;
    if (shell == Shell::bash) {
        if (arguments.size() != 2) return exit_usage;
        line = split_command_line(arguments[1], arguments[0]);
        if (line.redirects) return complete_file;
        words.assign(line.words.begin() + 1, line.words.end());
    }
    const Completion wanted = complete(tree, words);
    if (wanted.kind == Kind::file) return complete_file;
    if (wanted.kind == Kind::command) return complete_command;

    for (const auto& candidate : candidates_of(wanted, surroundings)) {
        // A name from somewhere else must neither forge a line nor reach the terminal as it is.
        if (printable(candidate.word) != candidate.word) continue;
        const std::string help = shorten(printable(candidate.help), 70);
        surroundings.out << line_for_shell(shell, line, wanted.prefix + candidate.word, help)
                         << '\n';
    }
    surroundings.out.flush();
    return exit_success;
}

void add_completion_command(Command& app) {
    auto& command =
        app.add_command("completion", "Print a shell completion script",
                        {.group = HelpGroup::other,
                         .listed_before = "version",
                         .reach = Reach::none,
                         .footer = "To enable completion:\n"
                                   "  bash: source <(gavel completion bash)\n"
                                   "  zsh:  source <(gavel completion zsh), after compinit\n"
                                   "  fish: gavel completion fish | source"});
    command
        .add_choice("SHELL", command.runs(print_completion_script), shells(),
                    "Shell to print the script for")
        ->required();
}

}  // namespace gavel::cli
