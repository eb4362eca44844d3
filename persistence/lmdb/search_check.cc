#include "persistence/lmdb/search_check.h"

#include <cstdint>

namespace gavel::persistence {
namespace {

// LMDB's pages have at least this size, and are aligned to it in the map.
std::uintptr_t page_of(const lmdb::Cursor::Item& item) {
    constexpr std::uintptr_t page_bytes = 4'096;
    return reinterpret_cast<std::uintptr_t>(item.key.data()) / page_bytes;
}

}  // namespace

bool SearchCheck::is_found(const lmdb::Cursor::Item& item) const {
    const auto found = transaction_.find(table_, item.key);
    return found && found->data() == item.value.data();
}

// If the keys are ascending, a search that finds both ends of a page also finds all records between
// them.
void SearchCheck::add(const lmdb::Cursor::Item& item) {
    if (is_valid_ && records_ > 0) {
        is_valid_ = transaction_.is_before(table_, last_.key, item.key) &&
                    (page_of(last_) == page_of(item) || (is_found(last_) && is_found(item)));
    }
    last_ = item;
    ++records_;
}

bool SearchCheck::has_passed() const {
    return is_valid_ && records_ == transaction_.entries_of(table_);
}

bool is_searchable(const lmdb::Transaction& transaction, MDB_dbi table) {
    SearchCheck check(transaction, table);
    lmdb::Cursor cursor(transaction, table);
    for (auto item = cursor.first(); item && check.may_pass(); item = cursor.next())
        check.add(*item);
    return check.has_passed();
}

std::optional<lmdb::Cursor::Item> checked_seek(lmdb::Cursor& cursor, std::string_view key) {
    const auto found = cursor.seek(key);
    const auto before = found ? cursor.previous() : cursor.last();
    if ((found && found->key < key) || (before && before->key >= key)) {
        throw DiskError{"find a row", MDB_CORRUPTED};
    }
    if (!found) return std::nullopt;
    return before ? cursor.next() : cursor.first();
}

}  // namespace gavel::persistence
