#pragma once

#include "statemachine/access/rights.h"
#include "statemachine/commands.h"

namespace gavel::statemachine {

// What the policies must allow for the command, whatever the state is. Who owns the sessions that
// it names is for Judge to say.
Needs needs_of(const Command& command);
// As rights.denial(needs_of(command), history_floor), without a copy of any name.
std::optional<Denied> denial_of(const Command& command, const Rights& rights,
                                Revision history_floor);

// Beside needs_of(): a rollback that is refused for its `if_as_at` names a key of that revision.
Needs needs_of_condition(const RollBack& command);

// To read one key, or all with a prefix, as they were at a revision.
Need need_of_history(std::string name, Need::Kind kind, Revision revision);

}  // namespace gavel::statemachine
