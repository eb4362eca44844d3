#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "persistence/lmdb/lmdb.h"

// The pages above a table's records hold keys, too. Every search goes by them, and no sum covers
// them: one wrong bit there hides records that are sound.
namespace gavel::persistence {

// Whether a search finds each record in its own place, and they are as many as LMDB counted. It is
// shown all records of the table in turn, by somebody who reads them anyway.
class SearchCheck {
public:
    SearchCheck(const lmdb::Transaction& transaction, MDB_dbi table)
        : transaction_(transaction), table_(table) {}

    void show(const lmdb::Cursor::Item& item);
    bool may_pass() const { return is_sound_; }
    bool has_passed() const;

private:
    bool is_found(const lmdb::Cursor::Item& item) const;

    const lmdb::Transaction& transaction_;
    MDB_dbi table_;
    lmdb::Cursor::Item last_{};
    std::uint64_t records_ = 0;
    bool is_sound_ = true;
};

bool is_searchable(const lmdb::Transaction& transaction, MDB_dbi table);

// Cursor::seek() in a table that is ordered by bytes. Throws where the search went astray.
std::optional<lmdb::Cursor::Item> seek_surely(lmdb::Cursor& cursor, std::string_view key);

}  // namespace gavel::persistence
