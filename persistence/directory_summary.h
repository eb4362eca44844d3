#pragma once

#include <filesystem>

#include "base/result.h"
#include "persistence/identity.h"
#include "persistence/storage_error.h"

namespace gavel::persistence {

struct DirectorySummary {
    Identity identity{};
    bool knows_peers{};
};

// Reads the owner of a data directory, even while a member runs in it. Rejects a format level that
// this program does not support.
Result<DirectorySummary, StorageError> inspect_directory(const std::filesystem::path& folder);

}  // namespace gavel::persistence
