#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "cli/arguments/complaint.h"

namespace CLI {
class App;
}

namespace gavel::cli {

// What a person has typed, in the one form that the parser takes.
struct CommandWords {
    std::vector<std::string> own{};
    std::vector<std::string> command{};  // That a child is to run.
    bool empty_command = false;          // The mark was there, but nothing after it.
    bool is_incomplete = false;  // It names only a group of commands; `own` asks for its help.
    // The command is `restore`, which only prints instructions. `is_incomplete` is then set unless
    // the user asked for help, so that a script does not take the instructions for a restore.
    bool asks_for_restore = false;
};

// Replaces aliases, `help` and `--version`, and cuts off the child's command: for `lock` and
// `restart` what follows the first "--", for `watch` what follows the first "--exec". Without "--"
// the command of `lock` begins at the first word behind the name that is no option.
Result<CommandWords, Complaint> read_command_words(const CLI::App& app,
                                                   std::vector<std::string> words);

}  // namespace gavel::cli
