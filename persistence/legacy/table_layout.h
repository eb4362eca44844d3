#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <span>

#include "persistence/lmdb/lmdb.h"
#include "persistence/lmdb/record_table.h"
#include "statemachine/levels.h"
#include "statemachine/state.h"

// The LMDB tables of the state. They hold the rows below format level 7. Those of level 1 also
// exist, empty, next to row files, because released programs require them.
namespace gavel::persistence {

struct RowTable {
    statemachine::Table table{};
    const char* name{};
    statemachine::FormatLevel level = statemachine::first_level;
};

inline constexpr auto row_tables = [] {
    using statemachine::Table;
    return std::array{RowTable{Table::sessions, "sessions"},
                      RowTable{Table::locks, "locks"},
                      RowTable{Table::waiters, "waiters"},
                      RowTable{Table::keys, "keys"},
                      RowTable{Table::history, "history"},
                      RowTable{Table::requests, "requests"},
                      RowTable{Table::idempotency, "idempotency"},
                      RowTable{Table::versions, "versions"},
                      RowTable{Table::schemas, "schemas"},
                      RowTable{Table::quotas, "quotas"},
                      RowTable{Table::holders, "holders"},
                      RowTable{Table::access, "access", statemachine::access_level},
                      RowTable{Table::delays, "delays", statemachine::consul_level},
                      RowTable{Table::writes, "writes", statemachine::sequence_level},
                      RowTable{Table::gaps, "gaps", statemachine::fair_history_level}};
}();
// A snapshot resumes after the last row that it has read, so the tables must be in key order.
static_assert(std::ranges::is_sorted(row_tables, {}, &RowTable::table));

// The table of a later level is created only when it, or a table after it, gets its first row.
// Otherwise an older program would ignore the table and leave it stale.
inline constexpr auto first_level_tables = static_cast<std::size_t>(
    std::ranges::count(row_tables, statemachine::first_level, &RowTable::level));

struct StateTableHandles {
    MDB_dbi meta{};
    MDB_dbi pieces{};
    std::array<MDB_dbi, row_tables.size()> rows{};
    std::size_t count = first_level_tables;  // This many of the row tables exist.

    static StateTableHandles open(lmdb::Transaction& transaction, unsigned flags) {
        StateTableHandles tables{.meta = transaction.own_table("meta", flags),
                                 .pieces = RecordTable::open_pieces(transaction, flags)};
        while (tables.count < row_tables.size() &&
               transaction.has_table(row_tables[tables.count].name))
            ++tables.count;
        for (std::size_t i = 0; i < tables.count; ++i)
            tables.rows[i] = transaction.own_table(row_tables[i].name, flags);
        return tables;
    }

    std::span<const MDB_dbi> present() const { return std::span(rows).first(count); }
    bool operator==(const StateTableHandles&) const = default;
};

}  // namespace gavel::persistence
