#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "persistence/lmdb/lmdb.h"

// The branch pages of a table contain keys, too. Every search depends on them, but no checksum
// covers them, so one flipped bit can hide intact records.
namespace gavel::persistence {

// Checks that a search finds every record at its position, and that their number matches LMDB's
// count. A caller that reads the whole table anyway adds the records in order.
class SearchCheck {
public:
    SearchCheck(const lmdb::Transaction& transaction, MDB_dbi table)
        : transaction_(transaction), table_(table) {}

    void add(const lmdb::Cursor::Item& item);
    bool may_pass() const { return is_valid_; }
    bool has_passed() const;

private:
    bool is_found(const lmdb::Cursor::Item& item) const;

    const lmdb::Transaction& transaction_;
    MDB_dbi table_;
    lmdb::Cursor::Item last_{};
    std::uint64_t records_ = 0;
    bool is_valid_ = true;
};

bool is_searchable(const lmdb::Transaction& transaction, MDB_dbi table);

// This is Cursor::seek() for a table in byte order, but throws if the search ends at a wrong
// position.
std::optional<lmdb::Cursor::Item> checked_seek(lmdb::Cursor& cursor, std::string_view key);

}  // namespace gavel::persistence
