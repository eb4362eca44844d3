#include "base/command_line.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <utility>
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

// CLI11 takes a word in brackets for a list where several may stand, and drops its empty places.
void refuse_empty_places(const CLI::App& command, const std::string& word) {
    const auto lists = command.get_options([](const CLI::Option* option) {
        return option->get_positional() && option->get_allow_extra_args();
    });
    if (lists.empty() || !word.starts_with('[') || !word.ends_with(']')) return;
    for (const char* empty : {"[]", "[,", ",,", ",]"}) {
        if (word.find(empty) == std::string::npos) continue;
        throw CLI::ValidationError("'" + word + "' contains an empty list element");
    }
}

}  // namespace

void parse_command_line(CLI::App& app, std::span<const std::string> words) {
    Commands commands{&app};
    std::vector<std::string> split;
    bool is_value = false;  // Of the option before it, whatever it looks like.
    auto at = words.begin();
    for (; at != words.end() && (is_value || *at != "--"); ++at) {
        split.push_back(*at);
        if (std::exchange(is_value, false)) continue;
        // CLI11 would take it for the end of the command, and drop it without a word.
        if (*at == "++")
            throw CLI::ValidationError("'++' is accepted as an argument only after --");
        refuse_empty_places(*commands.back(), *at);
        const auto found = commands.back()->get_subcommands(
            [&](const CLI::App* command) { return command->check_name(*at); });
        if (!found.empty()) commands.push_back(found.front());
        const std::string flag = at->substr(0, at->find('='));
        if (takes_value(commands, flag)) {
            is_value = *at == flag;
            if (*at != flag + "=") continue;
            split.back() = flag;
            split.emplace_back();
        } else if (is_option(commands, flag) && (*at == flag + "=" || *at == flag + "={}")) {
            // CLI11 would switch it on, so that --force=$UNSET forced.
            throw CLI::ValidationError(flag + ": expected true or false after =");
        }
    }
    for (; at != words.end(); ++at) {
        refuse_empty_places(*commands.back(), *at);
        split.push_back(*at);
    }
    std::reverse(split.begin(), split.end());  // CLI11 takes them last first.
    app.parse(split);
}

}  // namespace gavel
