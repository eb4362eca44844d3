#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/context.h"

namespace gavel::cli {

// Returns a command line that the user can paste into a shell. It repeats the connection options of
// this run, so it reaches the same cluster with the same credentials.
std::string suggested_command(const Context& context, const std::vector<std::string>& words);

// Returns advice for a command of etcdctl, consul or kubectl that gavel lacks, or an empty string.
std::string_view hint_for_command(std::string_view command, std::string_view next_word);

// Returns advice for an option of those tools that `command` rejected, or an empty string.
std::string_view hint_for_option(std::string_view command, std::string_view option);

// Prints advice if a read failed because a key's version was given in place of a revision.
void hint_if_version_was_given(const Context& context, const Failure& failure,
                               std::optional<std::uint64_t> revision, const std::string& key);

}  // namespace gavel::cli
