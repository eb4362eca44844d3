#pragma once

#include "statemachine/access/rights.h"
#include "statemachine/commands.h"

namespace gavel::statemachine {

// Returns the permissions that the command requires in any state. Authoriser also checks who owns
// the sessions that the command names.
Permissions required_permissions(const Command& command);
// Equals rights.denial(required_permissions(command), history_floor), but copies no name.
std::optional<Denied> denial_of(const Command& command, const Rights& rights,
                                Revision history_floor);

// Returns what a rollback requires in addition. If its `if_as_at` condition fails, the response
// names a key of that revision.
Permissions condition_permissions(const RollBack& command);

// Returns the permission to read a key, or all keys with a prefix, as they were at a revision.
Permission history_permission(std::string name, Permission::Kind kind, Revision revision);

}  // namespace gavel::statemachine
