#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "daemon/recover/witness.h"

// Checks data directories against each other. A cluster ID is only a hash of the initial members.
// It cannot distinguish a member's directory from an older copy, from a replacement after a lost
// disk, or from another bootstrap (docs/recovery.md).
namespace gavel::daemon {

// Sets Witness::contradiction and Witness::is_set_aside for each directory.
void check_consistency(std::span<Witness> witnesses);

// The reason why directories cannot be combined, with the choices that the operator has.
struct DirectoryConflict {
    struct Choice {
        std::vector<const Witness*> directories{};
        std::string keeps{};
        std::string gives_up{};
        statemachine::Revision above{};  // This is the highest slot that the other choices know.
    };
    std::string what{};
    std::vector<Choice> choices{};
};
std::optional<DirectoryConflict> find_directory_conflict(std::span<const Witness> witnesses);

}  // namespace gavel::daemon
