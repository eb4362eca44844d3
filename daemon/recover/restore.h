#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "daemon/node/backup.h"
#include "daemon/recover/next_steps.h"
#include "persistence/identity.h"

// What `gaveld recover --backup` says of a backup, and of what it made from one: to people, and to
// programs.
namespace gavel::daemon {

struct RestoreReport {
    const std::filesystem::path& file;
    const Backup& backup;
    statemachine::Revision base{};                // Where a new cluster begins.
    statemachine::DurationMs lock_pause{};
    std::optional<persistence::Identity> made{};  // None: nothing.
    std::filesystem::path made_in{};
    bool keeps_access = true;
};
std::string text_of(const RestoreReport& report);
std::string json_of(const RestoreReport& report);

}  // namespace gavel::daemon
