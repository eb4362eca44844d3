#include "persistence/search_check.h"

#include <cstdint>

namespace gavel::persistence {

bool is_searchable(const lmdb::Transaction& transaction, MDB_dbi table) {
    lmdb::Cursor cursor(transaction, table);
    std::uint64_t records = 0;
    for (auto item = cursor.first(); item; item = cursor.next(), ++records) {
        const auto found = transaction.find(table, item->key);
        if (!found || found->data() != item->value.data()) return false;
    }
    return records == transaction.entries_of(table);
}

std::optional<lmdb::Cursor::Item> seek_surely(lmdb::Cursor& cursor, std::string_view key) {
    const auto found = cursor.seek(key);
    const auto before = found ? cursor.previous() : cursor.last();
    if ((found && found->key < key) || (before && before->key >= key)) {
        throw DiskError{"find a row", MDB_CORRUPTED};
    }
    if (!found) return std::nullopt;
    return before ? cursor.next() : cursor.first();
}

}  // namespace gavel::persistence
