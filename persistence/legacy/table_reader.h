#pragma once

#include <filesystem>
#include <functional>
#include <string_view>

#include "base/result.h"
#include "persistence/identity.h"
#include "persistence/lmdb/lmdb.h"
#include "persistence/state/row_file.h"
#include "persistence/storage_error.h"

// Reads a state from the LMDB tables in state/data.mdb, where earlier versions stored it. The state
// may have any format level up to 8.
namespace gavel::persistence {

inline constexpr MDB_dbi state_tables_max = 24;

// Opens the tables of level 1, and returns `meta`. They also exist, empty, next to row files,
// because version 0.3.0 requires them.
MDB_dbi open_state_tables(lmdb::Transaction& transaction, unsigned flags);

// Returns whether `meta` has more than the owner and the mark. A corrupt key counts, because it may
// be that of the globals.
bool tables_hold_state(const lmdb::Transaction& transaction, MDB_dbi meta);

// Returns false if the row is invalid. The views last only for the call.
using TableRowSink =
    std::function<bool(statemachine::Table table, std::string_view key, std::string_view value)>;

// Verifies each row and passes it to `take`, in key order. The tables must hold a state, and no
// process may write to them meanwhile. Throws DiskError.
Result<FileMetadata, StorageError> read_tables(const std::filesystem::path& folder,
                                               const Identity& owner, const TableRowSink& take);

}  // namespace gavel::persistence
