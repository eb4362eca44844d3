#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "daemon/recover/recovery.h"

// What data directories say of each other. The id of a cluster is only a hash of its list of
// members: it does not tell the member's directory from an older copy, from one that was made after
// a disk was lost, or from one of another founding (docs/recovery.md).
namespace gavel::daemon {

// Fills in Witness::contradiction and Witness::is_set_aside of each.
void cross_examine(std::span<Witness> witnesses);

// Why these cannot be put together, where the operator has to choose.
struct Dispute {
    struct Choice {
        std::vector<const Witness*> directories{};
        std::string keeps{};
        std::string gives_up{};
        statemachine::Revision above{};  // The highest slot that the other choices know.
    };
    std::string what{};
    std::vector<Choice> choices{};
};
std::optional<Dispute> dispute_among(std::span<const Witness> witnesses);

}  // namespace gavel::daemon
