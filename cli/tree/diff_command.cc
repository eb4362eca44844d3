#include "cli/arguments/point_option.h"
#include "cli/commands.h"
#include "cli/runner.h"
#include "cli/tree/diff.h"

namespace gavel::cli {
namespace {

int run_diff(const Context& context, const DiffOptions& options) {
    if (!options.other.empty())
        require_tree_name(options.name);
    else if (options.to && !options.from)
        throw UsageError{"--to requires --from"};
    const bool differs =
        options.name.ends_with('/') ? diff_trees(context, options) : diff_key(context, options);
    return differs && options.exits_on_difference ? exit_else : exit_success;
}

}  // namespace

void add_diff_command(Command& app) {
    auto& command = app.add_command(
        "diff", "Compare a key or a tree with its past, or a tree with a folder or another tree",
        {.group = HelpGroup::keys,
         .reports_omissions = false,
         .examples = "gavel diff app/db\n"
                     "gavel diff prod/ --from 12h\n"
                     "gavel diff prod/ staging/\n"
                     "gavel diff prod/ ./config/prod --exit-code"});
    auto& options = command.runs(run_diff);
    command.add_argument("KEY|TREE/", options.name, "Key to compare, or a tree such as prod/");
    command.add_name("DIR|OTHER/", options.other, "Folder or tree to compare the tree with");
    add_point(command, "--from", options.from,
              "Revision, time or tag of the first side (default: now, or without a second "
              "argument, just before the last change)");
    add_point(command, "--to", options.to,
              "Revision, time or tag of the second side (default: now)");
    command.add_flag("--exit-code", options.exits_on_difference,
                     "Exit with 1 if there is a difference");
    add_folder_options(command, options.rules);
}

}  // namespace gavel::cli
