#pragma once

#include <string>
#include <vector>

namespace CLI {
class App;
}

namespace gavel::cli {

// Holds the user's command line in the normalised form that the parser accepts.
struct CommandWords {
    std::vector<std::string> own{};
    std::vector<std::string> command{};  // A child process runs this command.
    bool empty_command = false;          // The separator was given, but nothing follows it.
    // The line names only a group of commands, so `own` requests the group's help.
    bool is_incomplete = false;
    // The command is `restore`, which only prints instructions. `is_incomplete` is then set unless
    // the user asked for help, so that a script does not take the instructions for a restore.
    bool asks_for_restore = false;
};

// Resolves aliases, `help` and `--version`, and splits off the child's command. That command
// follows the first "--" for `lock` and `restart`, and the first "--exec" for `watch`. Without
// "--", the command of `lock` starts at the first word after the lock's name that is not an option.
CommandWords read_command_words(const CLI::App& app, std::vector<std::string> words);

}  // namespace gavel::cli
