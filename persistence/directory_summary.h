#pragma once

#include <filesystem>

#include "base/result.h"
#include "persistence/identity.h"
#include "persistence/storage_error.h"

namespace gavel::persistence {

struct Glance {
    Identity identity{};
    bool has_met_others{};
};

// Reads the owner of a data directory, even while a member runs in it. Rejects a format level that
// this program does not support.
Result<Glance, StorageError> glance_at(const std::filesystem::path& folder);

}  // namespace gavel::persistence
