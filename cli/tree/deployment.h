#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/command_failure.h"
#include "cli/commands/guard.h"
#include "cli/tree/tree.h"

// A deployment writes a tree to a prefix with one POST /v1/apply. `apply` and `cp` share it.
namespace gavel::cli {

struct DeployOptions {
    std::string prefix{};
    bool prunes = false;
    bool is_dry_run = false;
    bool exits_on_difference = false;
    std::optional<std::string> if_as_at{};
    WriteOptions write{};
};

// Adds all options but the prefix.
void add_deploy_options(Command& command, DeployOptions& options);

struct Deployment {
    Tree tree{};  // Its revision is that of the source, or 0 for a folder.
    std::vector<std::string> skipped{};
    // This is the revision at which values of the target itself were added to the tree.
    std::optional<std::uint64_t> target_read_at{};
};

// This is what deploy() throws if its request fails.
struct DeploymentFailure : CommandFailure {
    explicit DeploymentFailure(const Failure& failure)
        : CommandFailure(failure), code(failure.code) {}

    std::string code;
};

// Sends the deployment, prints its changes and the command that undoes it, and returns the exit
// code.
int deploy(const Context& context, const Deployment& deployment, const DeployOptions& options);

}  // namespace gavel::cli
