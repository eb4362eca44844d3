#include "daemon/node/row_order.h"

#include <gmock/gmock.h>

#include <algorithm>
#include <set>
#include <string>

#include "base/prng.h"

namespace gavel::daemon {
namespace {

TEST(RowOrder, IsThatOfTheKeysWhateverTheyShare) {
    using statemachine::Table;
    Prng prng(1);
    std::set<statemachine::RowKey> keys;
    core::RowBlocks pile;
    while (keys.size() < 20'000) {
        statemachine::RowKey key{prng.below(2) == 0 ? Table::keys : Table::versions,
                                 std::string(prng.below(9) == 0 ? 500 : prng.below(16), '\0')};
        for (auto left = prng.below(9); left > 0; --left) key.key += "\0\7\xFF"[prng.below(3)];
        if (keys.insert(key).second) pile.push_back({key, {}});
    }

    const auto rows = in_order(std::move(pile), [] {});

    EXPECT_TRUE(std::ranges::equal(rows, keys, {}, &statemachine::Row::key));
}

TEST(RowOrder, LetsTheWriterRestWhileItSorts) {
    Prng prng(1);
    core::RowBlocks pile;
    for (int row = 0; row < 10'000; ++row)
        pile.push_back({{{}, std::to_string(prng.below(1ULL << 60U))}, {}});
    int rests = 0;

    in_order(std::move(pile), [&rests] { ++rests; });

    EXPECT_GT(rests, 100);
}

TEST(RowOrder, TakesACommitWithoutRows) {
    EXPECT_TRUE(in_order({}, [] {}).empty());
}

}  // namespace
}  // namespace gavel::daemon
