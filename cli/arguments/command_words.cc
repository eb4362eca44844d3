#include "cli/arguments/command_words.h"
#include "cli/arguments/help.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "cli/arguments/command.h"
#include "cli/command_failure.h"
#include "cli/common/text.h"

namespace gavel::cli {
namespace {

using Words = std::vector<std::string>;

// Users of other tools type these aliases. Each applies in a group that has the second name but not
// the first.
constexpr std::array<std::pair<std::string_view, std::string_view>, 14> aliases{{
    {"list", "ls"},
    {"remove", "rm"},
    {"delete", "rm"},
    {"del", "rm"},
    {"set", "put"},
    {"members", "member"},
    {"sessions", "session"},
    {"schemas", "schema"},
    {"quotas", "quota"},
    {"policies", "policy"},
    {"identities", "identity"},
    {"tokens", "token"},
    {"issuers", "issuer"},
    {"certs", "cert"},
}};

std::vector<const CLI::App*> commands_of(const CLI::App& group) {
    return group.get_subcommands([](const CLI::App*) { return true; });
}

// Returns null if there is no such command.
const CLI::App* find_command(const CLI::App& group, std::string_view word) {
    const auto commands = commands_of(group);
    const auto named = [&](std::string_view name) -> const CLI::App* {
        const auto found = std::ranges::find(commands, name, &CLI::App::get_name);
        return found == commands.end() ? nullptr : *found;
    };
    if (const CLI::App* command = named(word)) return command;
    for (const auto& [alias, name] : aliases) {
        if (alias == word) return named(name);
    }
    return nullptr;
}

bool takes_value(const CLI::App& command, const std::string& word) {
    for (const CLI::App* level = &command; level != nullptr; level = level->get_parent()) {
        if (const auto* option = level->get_option_no_throw(word))
            return option->get_items_expected_max() > 0;
    }
    return false;
}

// Returns the index of the next word that is neither an option nor an option's value.
std::size_t find_word(const CLI::App& command, const Words& words, std::size_t from) {
    while (from < words.size() && words[from].starts_with('-'))
        from += takes_value(command, words[from]) ? 2 : 1;
    return std::min(from, words.size());
}

bool has_word(const Words& words, std::string_view word) {
    return std::ranges::contains(words, word);
}

CommandFailure no_such_command(const CLI::App& group, const std::string& path,
                               const std::string& word) {
    Words names;
    for (const CLI::App* command : commands_of(group)) names.push_back(command->get_name());
    for (const auto& [alias, name] : aliases) {
        if (has_word(names, name)) names.emplace_back(alias);
    }
    const std::string suggestion = nearest(word, names);
    return CommandFailure(
        "unknown command '" + path + word + "'" +
        (suggestion.empty()
             ? "; see gavel " + path + "--help"
             : "; did you mean '" + path + find_command(group, suggestion)->get_name() + "'?"));
}

// The word at `at` is not a command of gavel, but it may be one of another tool.
CommandWords read_foreign_command(const CLI::App& app, const Words& words, std::size_t at,
                                  bool wants_help) {
    const std::string& word = words[at];
    const std::size_t after = find_word(app, words, at + 1);
    const std::string next = after < words.size() ? words[after] : "";
    if (word == "restore" || word == "recover" || (word == "snapshot" && next == "restore")) {
        const bool is_help = wants_help || has_word(words, "--help") || has_word(words, "-h");
        return CommandWords{.is_incomplete = !is_help, .asks_for_restore = true};
    }
    const std::string hint(hint_for_command(word, next));
    if (hint.empty()) throw no_such_command(app, "", word);
    throw CommandFailure("unknown command '" + word + "'; " + hint);
}

CommandWords split_words_at(Words words, std::size_t end_of_own, std::size_t begin_of_command) {
    CommandWords cut;
    cut.command.assign(words.begin() + static_cast<std::ptrdiff_t>(begin_of_command), words.end());
    words.resize(end_of_own);
    cut.own = std::move(words);
    return cut;
}

// `from` is the index of the first word after the command's name.
CommandWords split_child_command(const CLI::App& command, Words words, std::size_t from) {
    const std::string& name = command.get_name();
    const std::string_view mark = as_command(command).details().child_mark;
    if (mark.empty()) return CommandWords{.own = std::move(words)};
    const auto separator = std::ranges::find(words, mark);
    if (separator != words.end()) {
        const auto at = static_cast<std::size_t>(separator - words.begin());
        const bool has_dashes = mark != "--" && at + 1 < words.size() && words[at + 1] == "--";
        CommandWords cut = split_words_at(std::move(words), at, at + (has_dashes ? 2 : 1));
        cut.empty_command = cut.command.empty();
        return cut;
    }
    const std::size_t lock = find_word(command, words, from);
    if (name != "lock" || lock == words.size()) return CommandWords{.own = std::move(words)};
    // `gavel lock release deploy` must not run a program called deploy. But `jobs` is a common
    // name for a lock.
    if (words[lock] != "jobs" &&
        find_command(*find_command(*command.get_parent(), "locks"), words[lock]) != nullptr) {
        throw CommandFailure("did you mean 'locks " + words[lock] +
                             "'? To use a lock with this name, put '--' before the command");
    }
    const std::size_t child = find_word(command, words, lock + 1);
    return split_words_at(std::move(words), child, child);
}

}  // namespace

CommandWords read_command_words(const CLI::App& app, Words words) {
    const CLI::App* command = &app;
    std::string path;
    Words names;
    bool wants_help = false;
    std::size_t at = 0;
    while (!commands_of(*command).empty()) {
        at = find_word(*command, words, at);
        if (at == words.size() && wants_help) break;
        if (at == words.size()) {
            if (command == &app && std::erase(words, "--version") > 0) {
                words.emplace_back("version");
                return CommandWords{.own = std::move(words)};
            }
            // The parser reports an option that is unknown or lacks its value.
            const bool is_bare = std::ranges::none_of(
                words, [](const std::string& word) { return word.starts_with('-'); });
            if (is_bare) words.emplace_back("--help");
            return CommandWords{.own = std::move(words), .is_incomplete = is_bare};
        }
        if (words[at] == "help") {
            words.erase(words.begin() + static_cast<std::ptrdiff_t>(at));
            wants_help = true;
            continue;
        }
        const CLI::App* next = find_command(*command, words[at]);
        if (next == nullptr && command == &app)
            return read_foreign_command(app, words, at, wants_help);
        if (next == nullptr) throw no_such_command(*command, path, words[at]);
        command = next;
        words[at++] = command->get_name();
        path += command->get_name() + ' ';
        names.push_back(command->get_name());
    }
    if (wants_help) {
        // The other words are dropped, so that nothing is executed.
        names.emplace_back("--help");
        return CommandWords{.own = std::move(names)};
    }
    return split_child_command(*command, std::move(words), at);
}

}  // namespace gavel::cli
