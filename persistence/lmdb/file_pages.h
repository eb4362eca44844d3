#pragma once

#include <filesystem>
#include <optional>

#include "persistence/storage_error.h"

namespace gavel::persistence {

// Checks an environment's file for two faults that LMDB does not detect. First, the file may be too
// short for a page in use, and reading that page would raise a signal. Free pages may be missing,
// because LMDB does not write pages that one transaction allocates and frees. Second, a corrupt
// transaction number can make the previous commit appear to be the latest.
//
// The file is read without LMDB, whose memory map would raise that signal.
std::optional<StorageError> validate_file_pages(const std::filesystem::path& file);

}  // namespace gavel::persistence
