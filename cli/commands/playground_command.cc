#include <CLI/CLI.hpp>

#include "cli/commands.h"
#include "cli/commands/playground.h"

namespace gavel::cli {

namespace {

struct PlaygroundOptions {
    int members = 3;
};

int start_playground(const Context& context, const PlaygroundOptions& options) {
    const auto gaveld = find_gaveld();
    if (gaveld.empty())
        throw CommandFailure("cannot find gaveld in the directory of gavel or on PATH");
    return run_playground(context, gaveld, options.members);
}

}  // namespace

void add_playground_command(Command& app) {
    auto& command = app.add_command(
        "playground", "Run a temporary local cluster for testing",
        {.group = HelpGroup::other,
         .listed_before = "version",
         .reach = Reach::none,
         .manual = "Runs in the foreground and uses the gaveld in the same directory as gavel, or "
                   "else the one on PATH. All data is deleted on exit."});
    auto& options = command.runs(start_playground);
    command.add_option("-n", options.members, "Number of members, from 1 to 7 (default: 3)")
        ->check(CLI::Range(1, 7));
}

}  // namespace gavel::cli
