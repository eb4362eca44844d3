#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/arguments/command_tree.h"
#include "cli/context.h"

namespace gavel::cli {

// Returns the output of --help for one command, or for the whole tool if `command` is the root.
std::string help_text(const CommandNode& command);

// This text explains how to restore a backup. gaveld does that, but users look for it in gavel.
inline constexpr std::string_view restore_instructions =
    "To restore a backup, create a new cluster from it with gaveld:\n"
    "  1. Permanently stop all members of the old cluster.\n"
    "  2. Verify the backup. This prints its cluster ID and what would be lost:\n"
    "       gaveld recover --backup FILE\n"
    "  3. Create the first member in an empty directory:\n"
    "       gaveld recover --backup FILE --make-cluster DIRECTORY \\\n"
    "           --peer-address HOST:PORT --accept-loss CLUSTER_ID --access keep|reset|open\n"
    "  4. Run the command that step 3 printed, with your TLS options, and let the\n"
    "     other members join it. Locks are paused until old holders must have stopped.\n"
    "See docs/backup.md for the full procedure.";

// Returns a command line that the user can paste into a shell. It repeats the connection options of
// this run, so it reaches the same cluster with the same credentials.
std::string suggested_command(const Context& context, const std::vector<std::string>& words);

// Returns advice for a command of etcdctl, consul or kubectl that gavel lacks, or an empty string.
std::string_view hint_for_command(std::string_view command, std::string_view next_word);

// Returns advice for an option of those tools that `command` rejected, or an empty string.
std::string_view hint_for_option(std::string_view command, std::string_view option);

// Returns advice if a read failed because a key's version was given in place of a revision.
std::string hint_if_version_was_given(const Context& context, const Failure& failure,
                                      std::optional<std::uint64_t> revision,
                                      const std::string& key);

}  // namespace gavel::cli
