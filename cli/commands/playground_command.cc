#include <CLI/CLI.hpp>
#include <memory>

#include "cli/commands.h"
#include "cli/commands/playground.h"
#include "cli/exit_code.h"

namespace gavel::cli {

void add_playground_command(CLI::App& app, Action& action) {
    auto members = std::make_shared<int>(3);
    auto* command = app.add_subcommand("playground", "Run a temporary local cluster for testing");
    command->add_option("-n", *members, "Number of members, from 1 to 7 (default: 3)")
        ->check(CLI::Range(1, 7));
    command->callback([&action, members] {
        action = [members](Context& context) {
            const auto gaveld = find_gaveld();
            if (gaveld.empty()) {
                return context.fail("cannot find gaveld in the directory of gavel or on PATH");
            }
            return run_playground(context, gaveld, *members);
        };
    });
}

}  // namespace gavel::cli
