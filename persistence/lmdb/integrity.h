#pragma once

#include <filesystem>
#include <optional>

#include "persistence/lmdb/lmdb.h"
#include "persistence/storage_error.h"

// Checks for corruption that LMDB does not detect.
namespace gavel::persistence {

// Checks an environment's file for two faults that LMDB does not detect. First, the file may be too
// short for a page in use, and reading that page would raise a signal. Free pages may be missing,
// because LMDB does not write pages that one transaction allocates and frees. Second, a corrupt
// transaction number can make the previous commit appear to be the latest.
//
// The file is read without LMDB, whose memory map would raise that signal.
std::optional<StorageError> validate_file_pages(const std::filesystem::path& file);

// The branch pages of a table contain keys, too. Every search depends on them, but no checksum
// covers them, so one flipped bit can hide intact records.
//
// Checks that a search finds every record at its position, and that their number matches LMDB's
// count.
bool is_searchable(const lmdb::Transaction& transaction, MDB_dbi table);

}  // namespace gavel::persistence
