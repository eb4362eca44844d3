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

// Whose a data directory is, though another process runs a member in it. Refuses a format level
// that this program does not know.
Result<Glance, StorageError> glance_at(const std::filesystem::path& folder);

}  // namespace gavel::persistence
