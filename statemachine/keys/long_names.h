#pragma once

#include "statemachine/commands.h"

namespace gavel::statemachine {

// Returns whether the command has a key name, a key prefix or a rule's name of more than
// name_bytes_max bytes. Such a command needs long_names_level.
bool has_long_key_name(const Command& command);

}  // namespace gavel::statemachine
