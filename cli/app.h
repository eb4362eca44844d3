#pragma once

#include <string>
#include <vector>

#include "cli/arguments/command_tree.h"
#include "cli/arguments/command_words.h"
#include "cli/surroundings.h"

namespace gavel::cli {

// The whole tool: reads the arguments (without the program's name), runs what they ask for, and
// returns the exit code.
int run_gavel(const std::vector<std::string>& arguments, const Surroundings& surroundings);

// As run_gavel() reads them.
CommandWords read_gavel_words(const std::vector<std::string>& arguments);

// Every command that there is.
CommandNode describe_gavel();

}  // namespace gavel::cli
