#include "persistence/legacy/table_reader.h"

#include <array>
#include <optional>
#include <string>
#include <utility>

#include "persistence/failure.h"
#include "persistence/lmdb/integrity.h"
#include "persistence/lmdb/owner.h"
#include "persistence/lmdb/record_table.h"
#include "proto/codec.h"

namespace gavel::persistence {
namespace {

using lmdb::Transaction;
using statemachine::Table;

constexpr std::string_view globals_key = "globals";
constexpr std::string_view replaced_key = "replaced";

struct RowTable {
    Table table{};
    const char* name{};
    bool is_optional{};  // The tables of later levels were created with their first row.
};

// These are in key order.
constexpr std::array row_tables{
    RowTable{Table::sessions, "sessions"},       RowTable{Table::locks, "locks"},
    RowTable{Table::waiters, "waiters"},         RowTable{Table::keys, "keys"},
    RowTable{Table::history, "history"},         RowTable{Table::requests, "requests"},
    RowTable{Table::idempotency, "idempotency"}, RowTable{Table::versions, "versions"},
    RowTable{Table::schemas, "schemas"},         RowTable{Table::quotas, "quotas"},
    RowTable{Table::holders, "holders"},         RowTable{Table::access, "access", true},
    RowTable{Table::delays, "delays", true},     RowTable{Table::writes, "writes", true},
    RowTable{Table::gaps, "gaps", true}};

StorageError corrupt_in_tables(const std::string& what) {
    return {what + " is corrupt; remove this member and rejoin it with an empty data directory"};
}

// Every record is verified, because `replaced` is optional and would vanish under a corrupt key.
Result<FileMetadata, StorageError> read_metadata(const Transaction& transaction,
                                                 const RecordTable& meta) {
    std::optional<statemachine::Globals> globals;
    std::optional<statemachine::Revision> replaced = 0;
    lmdb::Cursor cursor(transaction, meta.handle());
    std::string buffer;
    for (auto item = cursor.first(); item; item = cursor.next()) {
        if (is_key_of_owner(item->key)) continue;
        const auto payload = meta.open(transaction, *item, buffer);
        if (item->key == replaced_key) {
            replaced = payload ? unpacked_number(*payload) : std::nullopt;
        } else if (!payload) {
            return corrupt_in_tables("the state's metadata");
        } else if (item->key == globals_key) {
            if (auto decoded = proto::decode_globals(*payload)) globals = std::move(*decoded);
        }
    }
    if (!globals) return corrupt_in_tables("the state's metadata");
    // If the slot is corrupt, the latest possible one is safe: it only truncates more of the log.
    return FileMetadata{*globals, replaced.value_or(globals->slot.number)};
}

}  // namespace

MDB_dbi open_state_tables(Transaction& transaction, unsigned flags) {
    const MDB_dbi meta = transaction.own_table("meta", flags);
    RecordTable::open_pieces(transaction, flags);
    for (const RowTable& each : row_tables) {
        if (!each.is_optional) transaction.own_table(each.name, flags);
    }
    return meta;
}

bool tables_hold_state(const Transaction& transaction, MDB_dbi meta) {
    lmdb::Cursor cursor(transaction, meta);
    for (auto item = cursor.first(); item; item = cursor.next()) {
        if (!is_key_of_owner(item->key)) return true;
    }
    return false;
}

Result<FileMetadata, StorageError> read_tables(const std::filesystem::path& folder,
                                               const Identity& owner, const TableRowSink& take) {
    const auto environment = lmdb::Environment::read_only(folder.string(), state_tables_max);
    Transaction transaction(environment, Transaction::Kind::read);
    const MDB_dbi pieces = RecordTable::open_pieces(transaction, 0);
    const auto open = [&](const char* name) {
        return RecordTable(environment, transaction.own_table(name, 0), pieces, owner_of(owner),
                           name);
    };
    auto metadata = read_metadata(transaction, open("meta"));
    if (!metadata) return metadata;

    std::string buffer;
    for (const RowTable& each : row_tables) {
        if (each.is_optional && !transaction.has_table(each.name)) continue;
        const RecordTable table = open(each.name);
        // Rows that are missing or out of order must not reach a row file.
        if (!is_searchable(transaction, table.handle()))
            throw DiskError{"find a row", MDB_CORRUPTED};
        lmdb::Cursor cursor(transaction, table.handle());
        std::uint64_t position = 1;
        for (auto item = cursor.first(); item; item = cursor.next(), ++position) {
            const auto payload = table.open(transaction, *item, buffer);
            if (payload && take(each.table, item->key, *payload)) continue;
            return corrupt_in_tables("row " + std::to_string(position) + " of the state table '" +
                                     each.name + "'");
        }
    }
    return metadata;
}

}  // namespace gavel::persistence
