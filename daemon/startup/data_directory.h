#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>

#include "base/result.h"
#include "daemon/config/options.h"
#include "persistence/log/log_store.h"
#include "persistence/storage_error.h"

// Decides what a start does with its data directory: continue as the member in it, bootstrap a
// cluster, or join one.
namespace gavel::daemon {

struct OpenedLog {
    persistence::LogStore store;
    bool has_joined_with_access{};
};

// Opens the member's log, and creates it if necessary. The options must agree with the identity in
// the directory, unless the directory has never been used and can be reinitialised. The caller must
// have blocked SIGTERM and SIGINT.
Result<OpenedLog, persistence::StorageError> open_member_log(const Options& options,
                                                             std::uint64_t beyond_bytes);

// Returns why the directory does not match these options or this version. A member may be running
// in it.
std::optional<persistence::StorageError> check_directory(const Options& options);

// The following functions identify directories that can be deleted safely. A directory that cannot
// be read counts as needed.

// If it has, the others may have started without its vote, and identify it by this directory.
bool has_met_all_initial_members(const std::filesystem::path& folder);

// Deletes the member's files if no client has written to it and it has never voted with other
// members. Returns false if the directory is needed, and leaves it unchanged.
Result<bool, persistence::StorageError> discard_if_unused(const std::filesystem::path& folder);

// Returns whether the directory is unused in that sense, or its member was removed and has handed
// over everything.
bool is_dispensable(const std::filesystem::path& folder);

// The package runs `gaveld __dispensable DIR` before a purge.
inline constexpr const char* dispensable_call = "__dispensable";

}  // namespace gavel::daemon
