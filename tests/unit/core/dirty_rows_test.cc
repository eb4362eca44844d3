#include "core/dirty_rows.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "base/prng.h"
#include "core/row_room.h"

namespace gavel::core {
namespace {

TEST(DirtyRows, GiveTheLatestOfEachRowAndNothingOfAChangeThatCameAndWent) {
    using statemachine::Table;
    Prng prng(1);
    DirtyRows dirty;
    for (int commit = 0; commit < 20; ++commit) {
        std::map<statemachine::RowKey, statemachine::RowValue> expected;
        std::vector<statemachine::Row> rows;
        for (int step = 0; step < 500; ++step) {
            statemachine::Row row{{prng.chance(50)   ? Table::history
                                   : prng.chance(50) ? Table::keys
                                                     : Table::requests,
                                   std::to_string(prng.between(0, 99))}};
            if (prng.chance(60)) row.value = std::make_shared<const statemachine::Change>();
            const bool came_and_went = row.key.table == Table::history && row.value.index() == 0 &&
                                       expected[row.key].index() != 0;
            expected[row.key] = row.value;
            if (came_and_went) expected.erase(row.key);
            rows.push_back(row);
            if (!prng.chance(3)) continue;
            dirty.mark_all(rows);
            rows.clear();
        }
        dirty.mark_all(rows);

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

}  // namespace
}  // namespace gavel::core
