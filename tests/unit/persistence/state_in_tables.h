#pragma once

#include <filesystem>
#include <map>
#include <span>

#include "persistence/legacy/table_reader.h"
#include "persistence/lmdb/owner.h"
#include "persistence/lmdb/record_table.h"
#include "proto/codec.h"
#include "tests/unit/persistence/scratch.h"

namespace gavel::persistence {

// Replaces the state of a data directory with one in LMDB tables, as earlier versions wrote it.
inline void write_state_in_tables(const std::filesystem::path& folder, const Identity& owner,
                                  std::span<const statemachine::Row> rows,
                                  const FileMetadata& metadata) {
    using statemachine::Table;
    const std::map<Table, const char*> names{{Table::keys, "keys"},
                                             {Table::history, "history"},
                                             {Table::requests, "requests"},
                                             {Table::versions, "versions"},
                                             {Table::access, "access"}};
    std::filesystem::remove_all(folder / "state");
    std::filesystem::create_directories(folder / "state");
    const lmdb::Environment environment((folder / "state").string(), small_map, state_tables_max);
    lmdb::Transaction transaction(environment, lmdb::Transaction::Kind::write);
    const MDB_dbi meta = open_state_tables(transaction, MDB_CREATE);
    write_owner(transaction, meta, owner);
    raise_level(transaction, meta, metadata.globals.level);
    const auto table = [&](const char* name) {
        return RecordTable(environment, transaction.own_table(name, MDB_CREATE),
                           RecordTable::open_pieces(transaction, 0), owner_of(owner), name);
    };
    for (const auto& [key, value] : rows)
        table(names.at(key.table)).put(transaction, key.key, proto::encode(value));
    table("meta").put(transaction, "globals", proto::encode(metadata.globals));
    table("meta").put(transaction, "replaced", packed(metadata.replaced));
    transaction.commit();
}

}  // namespace gavel::persistence
