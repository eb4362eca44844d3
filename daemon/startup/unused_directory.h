#pragma once

#include <filesystem>

#include "base/result.h"
#include "persistence/storage_error.h"

// Data directories that nobody would miss. Whatever cannot be read counts as needed.
namespace gavel::daemon {

// The others may have begun without its vote then, and know it by this directory.
bool has_met_all_founders(const std::filesystem::path& folder);

// Deletes the member's files if no client has written there and it never voted with others. False:
// it is needed, and stays as it is.
Result<bool, persistence::StorageError> discard_if_unused(const std::filesystem::path& folder);

// It is unused in that sense, or its member was removed and has handed everything on.
bool is_dispensable(const std::filesystem::path& folder);

// The package asks that before it purges: `gaveld __dispensable DIR`.
inline constexpr const char* dispensable_call = "__dispensable";

}  // namespace gavel::daemon
