#include "persistence/search_check.h"

#include <cstdint>

namespace gavel::persistence {
namespace {

// LMDB's pages have at least this size, and begin at multiples of it in the map.
std::uintptr_t page_of(const lmdb::Cursor::Item& item) {
    constexpr std::uintptr_t page_bytes = 4'096;
    return reinterpret_cast<std::uintptr_t>(item.key.data()) / page_bytes;
}

}  // namespace

// Where keys rise, a search that finds both ends of a page finds all between them.
bool is_searchable(const lmdb::Transaction& transaction, MDB_dbi table) {
    const auto is_found = [&](const lmdb::Cursor::Item& item) {
        const auto found = transaction.find(table, item.key);
        return found && found->data() == item.value.data();
    };
    lmdb::Cursor cursor(transaction, table);
    std::uint64_t records = 0;
    for (auto item = cursor.first(); item; ++records) {
        const auto next = cursor.next();
        if (next && !transaction.is_before(table, item->key, next->key)) return false;
        const bool turns_page = next && page_of(*item) != page_of(*next);
        if (turns_page && !(is_found(*item) && is_found(*next))) return false;
        item = next;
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
