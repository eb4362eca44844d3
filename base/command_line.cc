#include "base/command_line.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <vector>

namespace gavel {

namespace {

using Commands = std::vector<const CLI::App*>;

// Options are taken from the commands above, too.
bool takes_value(const Commands& commands, const std::string& flag) {
    if (!flag.starts_with('-')) return false;  // Positional arguments have names as well.
    return std::any_of(commands.begin(), commands.end(), [&](const CLI::App* command) {
        const auto* option = command->get_option_no_throw(flag);
        return option != nullptr && option->get_items_expected_max() > 0;
    });
}

bool is_option(const Commands& commands, const std::string& flag) {
    return flag.starts_with("--") && std::ranges::any_of(commands, [&](const CLI::App* command) {
               return command->get_option_no_throw(flag) != nullptr;
           });
}

}  // namespace

void parse_command_line(CLI::App& app, std::span<const std::string> words) {
    Commands commands{&app};
    std::vector<std::string> split;
    auto at = words.begin();
    for (; at != words.end() && *at != "--"; ++at) {
        const bool is_value = !split.empty() && takes_value(commands, split.back());
        // CLI11 would take it for the end of the command, and drop it without a word.
        if (*at == "++" && !is_value) {
            throw CLI::ValidationError("'++' is taken as an argument only behind --");
        }
        const auto found = commands.back()->get_subcommands(
            [&](const CLI::App* command) { return command->check_name(*at); });
        if (!found.empty()) commands.push_back(found.front());
        const std::string flag = at->ends_with('=') ? at->substr(0, at->size() - 1) : "";
        if (takes_value(commands, flag)) {
            split.push_back(flag);
            split.emplace_back();
        } else if (!is_value && is_option(commands, flag)) {
            // CLI11 would switch it on, so that --force=$UNSET forced.
            throw CLI::ValidationError(flag + ": true or false is missing behind =");
        } else {
            split.push_back(*at);
        }
    }
    split.insert(split.end(), at, words.end());
    std::reverse(split.begin(), split.end());  // CLI11 takes them last first.
    app.parse(split);
}

}  // namespace gavel
