#include <gtest/gtest.h>

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/prng.h"
#include "core/state/row_room.h"
#include "core/state/unwritten_state.h"
#include "statemachine/limits.h"
#include "statemachine/rows/rows.h"

namespace gavel::core {
namespace {

void mark(DirtyRows& dirty, statemachine::Row row) { dirty.mark({&row, 1}); }

TEST(DirtyRows, KeepTheLatestValueOfEachRowAndDropTransientHistory) {
    using statemachine::Table;
    Prng prng(1);
    DirtyRows dirty;
    for (int commit = 0; commit < 20; ++commit) {
        std::map<statemachine::RowKey, statemachine::RowValue> expected;
        std::vector<statemachine::Row> rows;
        for (int step = 0; step < 500 * (1 + commit % 5); ++step) {
            statemachine::Row row{{prng.chance(50)   ? Table::history
                                   : prng.chance(50) ? Table::keys
                                                     : Table::requests,
                                   std::to_string(prng.between(0, commit % 2 == 0 ? 99 : 999))},
                                  {}};
            if (prng.chance(60)) row.value = std::make_shared<const statemachine::Change>();
            const bool is_transient = row.key.table == Table::history && row.value.index() == 0 &&
                                      expected[row.key].index() != 0;
            expected[row.key] = row.value;
            if (is_transient) expected.erase(row.key);
            rows.push_back(std::move(row));
            if (!prng.chance(1)) continue;
            dirty.mark(rows);
            rows.clear();
        }
        dirty.mark(rows);

        std::uint64_t bytes = dirty.bytes();
        ASSERT_EQ(dirty.size(), expected.size());
        for (const auto& row : dirty.take()) {
            EXPECT_TRUE(row.value == expected.at(row.key));
            expected.erase(row.key);
            bytes -= room_to_commit(row.key, row.value);
        }
        EXPECT_EQ(bytes, 0U);
    }
}

TEST(DirtyRows, WriteTheDeletionOnlyOfASessionThatACommitMayHave) {
    using statemachine::session_row;
    DirtyRows dirty;
    dirty.set_taken_through(10);
    for (const statemachine::SessionId id : {10U, 11U}) {
        mark(dirty, {session_row(id), std::make_shared<const statemachine::Session>()});
        mark(dirty, {session_row(id), std::monostate{}});
    }
    mark(dirty, {session_row(12), std::monostate{}});

    EXPECT_EQ(dirty.bytes(), room_to_commit(session_row(10), {}));
    const RowBlocks rows = dirty.take();
    ASSERT_EQ(rows.size(), 1U);
    EXPECT_EQ(rows[0].key, session_row(10));
}

// A member checks between two messages whether its next commit has grown too large.
TEST(DirtyRows, CountARowAtOnceAndALargeOneOnlyOnce) {
    for (const std::size_t size : {std::size_t{10}, statemachine::value_bytes_max}) {
        const statemachine::Row row{{statemachine::Table::keys, "k"},
                                    std::make_shared<const statemachine::KeyValue>(
                                        statemachine::KeyValue{.value = std::string(size, 'v')})};
        const std::uint64_t row_bytes = room_to_commit(row.key, row.value);
        DirtyRows dirty;
        for (int i = 0; i < 200; ++i) {
            mark(dirty, row);
            ASSERT_GE(dirty.bytes(), row_bytes);
            ASSERT_LT(dirty.bytes(), row_bytes + (256U << 10U));
        }
        EXPECT_EQ(dirty.take().size(), 1U);
    }
}

}  // namespace
}  // namespace gavel::core
