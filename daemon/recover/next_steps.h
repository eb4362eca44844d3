#pragma once

#include <cstdint>
#include <filesystem>
#include <string>

#include "persistence/identity.h"
#include "statemachine/access/access_state.h"
#include "statemachine/machine.h"

// The commands and options that `gaveld recover` suggests. They are meant to be pasted into a
// shell.
namespace gavel::daemon {

// The state of access control in a recovered cluster.
enum class RecoveredAccess : std::uint8_t {
    off,
    unrestricted,  // It is enabled, but anonymous access has not been restricted yet.
    restricted,
    reset,  // Only the Unix socket has access.
};
RecoveredAccess recovered_access(const statemachine::AccessState& old, bool is_kept);

// Quotes the text if a shell would otherwise split or expand it.
std::string shell_quote(const std::string& text);

// Returns the options that turn an inspection into a recovery.
std::string create_instructions(const std::string& old_cluster_id,
                                const statemachine::AccessState& old);

// Describes the new member, and ends with the heading of the next steps.
std::string created_text(const std::filesystem::path& folder, const persistence::Identity& made,
                         statemachine::Revision base, statemachine::DurationMs lock_pause);

// Returns the step that starts the new member. The state does not record whether the old cluster
// used TLS, so there is one command with TLS and one without.
std::string start_instructions(const std::filesystem::path& folder,
                               const persistence::Identity& made, RecoveredAccess access);

}  // namespace gavel::daemon
