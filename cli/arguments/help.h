#pragma once

#include <string>
#include <string_view>

#include "cli/arguments/command_tree.h"

namespace gavel::cli {

// Returns the output of --help for one command, or for the whole tool if `command` is the root.
std::string help_text(const CommandNode& command);

// Returns the examples for the command with this path, one per line, or an empty string.
std::string_view examples_of(std::string_view path);

// This text explains how to restore a backup. gaveld does that, but users look for it in gavel.
inline constexpr std::string_view restore_instructions =
    "To restore a backup, create a new cluster from it with gaveld:\n"
    "  1. Permanently stop all members of the old cluster.\n"
    "  2. Verify the backup. This prints its cluster ID and what would be lost:\n"
    "       gaveld recover --backup FILE\n"
    "  3. Create the first member in an empty directory. If the old cluster used\n"
    "     access control, add --access keep or --access reset:\n"
    "       gaveld recover --backup FILE --make-cluster DIRECTORY \\\n"
    "           --peer-address HOST:PORT --accept-loss CLUSTER_ID\n"
    "  4. Wait for the longest session TTL, then run the command that step 3 printed,\n"
    "     with your TLS options, and let the other members join it.\n"
    "See docs/backup.md for the full procedure.";

}  // namespace gavel::cli
