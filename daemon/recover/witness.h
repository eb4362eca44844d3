#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/address.h"
#include "base/result.h"
#include "persistence/survivor.h"
#include "statemachine/machine.h"

namespace gavel::daemon {

// The contents of one data directory that `gaveld recover` inspects. The directory stays locked
// against members for as long as this object exists.
struct Witness {
    std::filesystem::path folder{};
    std::string trouble{};  // This says why the directory cannot be opened, or is empty.
    bool is_too_new{};      // A newer version has written it, so it may have the latest data.
    bool is_in_use{};       // A running gaveld has it open.
    std::optional<persistence::Survivor> survivor{};
    persistence::Identity identity{};

    std::string log_trouble{};  // This says why the log cannot be read, or is empty.
    persistence::Survivor::Log log{};

    std::string state_trouble{};  // This says why the state cannot be read, or is empty.
    statemachine::Globals globals{};
    std::uint64_t hash{};  // This is the hash of the state.

    // This says how the other directories show that the member had more data, or is empty.
    std::string contradiction{};
    bool is_set_aside{};  // The directory is contradicted, and a recovery does not use it.

    bool has_log() const { return trouble.empty() && log_trouble.empty(); }
    // Returns whether a recovery may start from the state: it is readable and has not diverged.
    bool has_state() const;
    // Returns whether the log has an entry, possibly corrupt, for all that the member has accepted.
    bool has_complete_log() const {
        return has_log() && !log.marks.set_back && contradiction.empty();
    }
    // Returns whether gaveld would serve from the directory as the same member.
    bool can_start() const;
    paxos::Slot applied() const { return globals.slot; }
    paxos::Slot highest_accepted() const;
};

// Reads a data directory without changing it. The result records whatever could not be read.
Witness examine(const std::filesystem::path& folder);

struct LoadedMachine {
    statemachine::Machine machine;
    persistence::Survivor::State state{};
};

// Loads and verifies the state of an open directory. `folder` is used in error messages.
Result<LoadedMachine, ConfigError> load_machine(const std::filesystem::path& folder,
                                                const persistence::Survivor& survivor);

// Checks data directories against each other. A cluster ID is only a hash of the initial members.
// It cannot distinguish a member's directory from an older copy, from a replacement after a lost
// disk, or from another bootstrap (docs/recovery.md).
//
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
