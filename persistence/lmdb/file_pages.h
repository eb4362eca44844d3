#pragma once

#include <filesystem>
#include <optional>

#include "persistence/storage_error.h"

namespace gavel::persistence {

// What LMDB would not notice in the file of an environment. It may lack a page that is in use:
// reading one behind its end would be a signal, not an error. Free ones may be missing there, for
// LMDB does not write what one transaction takes and gives back. Or a damaged number may let the
// commit before the last one pass for the last. Reads the file without LMDB, whose map would be
// that signal.
std::optional<StorageError> fault_of_file(const std::filesystem::path& file);

}  // namespace gavel::persistence
