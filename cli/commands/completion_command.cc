#include "cli/commands/completion_command.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <chrono>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <ostream>

#include "base/hex.h"
#include "cli/arguments/completion.h"
#include "cli/arguments/completion_scripts.h"
#include "cli/arguments/options.h"
#include "cli/client/client.h"
#include "cli/client/endpoint.h"
#include "cli/client/named_clusters.h"
#include "cli/commands.h"
#include "cli/common/json.h"
#include "cli/common/text.h"
#include "cli/exit_code.h"
#include "cli/output/render.h"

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
    const auto holders = lock.value("holders", nlohmann::json::array());
    if (holders.empty()) return "free";
    return "held by " + text_of(holders.front(), "session");
}

// The names that the cluster has. What this member knows will do: `stale` needs no leader.
Candidates names_of(const Completion& wanted, const std::vector<Endpoint>& endpoints) {
    const std::string page = "consistency=stale&limit=" + std::to_string(names_max) +
                             "&prefix=" + percent_encode(wanted.partial);
    Candidates found;
    const auto take = [&](const std::string& target, const char* list, const auto& candidate_of) {
        const auto document = ask(endpoints, target);
        for (const auto& item : document.value(list, nlohmann::json::array())) {
            auto candidate = candidate_of(item);
            if (found.size() == names_max || !candidate.word.starts_with(wanted.partial)) continue;
            found.push_back(std::move(candidate));
        }
        // A shell types what all candidates share. Those that were left out may not share it.
        if (found.empty() || text_of(document, "next_cursor").empty()) return;
        if (found.size() == names_max) found.pop_back();
        found.push_back({wanted.partial + "…", "more results not shown"});
    };
    using Candidate = Completion::Candidate;
    switch (wanted.kind) {
        case Kind::keys:
            take("/v1/config?keys_only=true&" + page, "items", [](const nlohmann::json& item) {
                return Candidate{text_of(item, "key"), {}};
            });
            break;
        case Kind::locks:
            take("/v1/locks?" + page, "locks", [](const nlohmann::json& item) {
                return Candidate{text_of(item, "name"), holder_of(item)};
            });
            break;
        case Kind::sessions:
            take("/v1/sessions?consistency=stale&limit=" + std::to_string(names_max), "sessions",
                 [](const nlohmann::json& item) {
                     return Candidate{text_of(item, "id"), text_of(item, "name")};
                 });
            break;
        case Kind::members:
            take("/v1/members", "members", [](const nlohmann::json& item) {
                return Candidate{text_of(item, "name"), text_of(item, "role")};
            });
            break;
        case Kind::identities:
        case Kind::policies:
        case Kind::issuers:
        case Kind::tokens: {
            const char* table = wanted.kind == Kind::identities ? "identities"
                                : wanted.kind == Kind::policies ? "policies"
                                : wanted.kind == Kind::issuers  ? "issuers"
                                                                : "tokens";
            take(std::string("/v1/access/") + table +
                     "?consistency=stale&limit=" + std::to_string(names_max),
                 table, [](const nlohmann::json& item) {
                     return Candidate{text_of(item, item.contains("id") ? "id" : "name"),
                                      text_of(item, "identity")};
                 });
            break;
        }
        default:
            return wanted.candidates;
    }
    return found;
}

Candidates candidates_of(const Completion& wanted, const Surroundings& surroundings) {
    const SearchPaths& places = surroundings.places;
    if (wanted.kind == Kind::words || wanted.kind == Kind::nothing) return wanted.candidates;
    if (wanted.kind != Kind::clusters) {
        const auto found = find_destination(wanted.target, surroundings.target(), places);
        return found ? names_of(wanted, found->endpoints) : Candidates();
    }
    const auto all = read_named_clusters(places.clusters_file, places.home);
    if (!all) return {};
    Candidates found;
    for (const auto& [name, cluster] : all->by_name) {
        if (name.starts_with(wanted.partial)) found.push_back({name, cluster.endpoints.front()});
    }
    return found;
}

// As the shell reads it: bash a word, quoted, without what it keeps of the word by itself; fish and
// zsh a word and what to say of it.
class Printer {
public:
    Printer(Shell shell, char open_quote, std::size_t kept)
        : shell_(shell), open_quote_(open_quote), kept_(kept) {}

    std::string line(const Completion& completion, const Completion::Candidate& candidate) const {
        const std::string word = completion.prefix + candidate.word;
        const std::string help = shorten(printable(candidate.help), 70);
        switch (shell_) {
            case Shell::bash:
                return quote_for_bash(word.substr(kept_), open_quote_);
            case Shell::zsh:
                return escaped(word) + (help.empty() ? "" : ":" + help);
            case Shell::fish:
                return word + (help.empty() ? "" : "\t" + help);
        }
        return word;
    }

private:
    static std::string escaped(const std::string& word) {
        std::string text;
        for (const char c : word) {
            if (c == ':' || c == '\\') text += '\\';
            text += c;
        }
        return text;
    }

    Shell shell_;
    char open_quote_;
    std::size_t kept_;  // Of the word.
};

std::optional<Shell> shell_named(std::string_view name) {
    if (name == "bash") return Shell::bash;
    if (name == "zsh") return Shell::zsh;
    if (name == "fish") return Shell::fish;
    return std::nullopt;
}

}  // namespace

int answer_shell(const CommandNode& tree, std::span<const std::string> arguments,
                 const Surroundings& surroundings) {
    const auto shell = arguments.empty() ? std::nullopt : shell_named(arguments[0]);
    if (!shell) return exit_usage;
    arguments = arguments.subspan(1);

    std::vector<std::string> words(arguments.begin(), arguments.end());
    CommandLine line;
    if (*shell == Shell::bash) {
        if (arguments.size() != 2) return exit_usage;
        line = split_command_line(arguments[1], arguments[0]);
        if (line.redirects) return complete_file;
        words.assign(line.words.begin() + 1, line.words.end());
    }
    const Completion wanted = complete(tree, words);
    if (wanted.kind == Kind::file) return complete_file;
    if (wanted.kind == Kind::command) return complete_command;

    const Printer printer(*shell, line.open_quote, line.kept);
    for (const auto& candidate : candidates_of(wanted, surroundings)) {
        // A name from somewhere else must neither forge a line nor reach the terminal as it is.
        if (printable(candidate.word) != candidate.word) continue;
        surroundings.out << printer.line(wanted, candidate) << '\n';
    }
    surroundings.out.flush();
    return exit_success;
}

void add_completion_command(CLI::App& app, Action& action) {
    auto shell = std::make_shared<Shell>(Shell::bash);
    auto* command = app.add_subcommand("completion", "Print a shell completion script");
    command->footer(
        "To enable completion:\n  bash: source <(gavel completion bash)\n  zsh:  source <(gavel "
        "completion zsh), after compinit\n  fish: gavel completion fish | source");
    add_choice(
        *command, "SHELL", {"bash", "zsh", "fish"},
        [shell](std::size_t chosen) {
            constexpr std::array shells{Shell::bash, Shell::zsh, Shell::fish};
            *shell = shells.at(chosen);
        },
        "Shell to print the script for")
        ->required();
    command->callback([&action, shell] {
        action = [shell](Context& context) {
            context.out << completion_script(*shell);
            return exit_success;
        };
    });
}

}  // namespace gavel::cli
