#pragma once

#include <filesystem>

#include "base/result.h"
#include "persistence/lmdb/record.h"
#include "persistence/storage_error.h"
#include "statemachine/levels.h"

// Whose an environment is and how it is written: the first two records of its table `meta`. They
// can be read at every format level and before the owner is known.
namespace gavel::persistence {

// Nothing was ever committed to it.
bool is_blank(const lmdb::Transaction& transaction);

bool is_key_of_owner(std::string_view key);  // Of `meta`.
void write_owner(lmdb::Transaction& transaction, MDB_dbi meta, const Identity& identity);
// Refuses a format level that this program does not know. It comes before the other tables are
// opened, for a newer level may have other ones.
Result<Identity, StorageError> read_owner(lmdb::Transaction& transaction);
// The environment's mark, once its owner was read. It never goes back.
statemachine::FormatLevel read_level(const lmdb::Transaction& transaction, MDB_dbi meta);
void raise_level(lmdb::Transaction& transaction, MDB_dbi meta, statemachine::FormatLevel level);

// The error with the place where it was met.
StorageError in(const std::filesystem::path& folder, const StorageError& error);

}  // namespace gavel::persistence
