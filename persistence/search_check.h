#pragma once

#include <optional>
#include <string_view>

#include "persistence/lmdb.h"

// The pages above a table's records hold keys, too. Every search goes by them, and no sum covers
// them: one wrong bit there hides records that are sound.
namespace gavel::persistence {

// Whether a search finds each record in its own place, and they are as many as LMDB counted.
bool is_searchable(const lmdb::Transaction& transaction, MDB_dbi table);

// Cursor::seek() in a table that is ordered by bytes. Throws where the search went astray.
std::optional<lmdb::Cursor::Item> seek_surely(lmdb::Cursor& cursor, std::string_view key);

}  // namespace gavel::persistence
