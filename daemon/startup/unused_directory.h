#pragma once

#include <filesystem>

#include "base/result.h"
#include "persistence/storage_error.h"

// Identifies data directories that can be deleted safely. A directory that cannot be read counts as
// needed.
namespace gavel::daemon {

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
