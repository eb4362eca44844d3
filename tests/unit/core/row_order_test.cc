#include <gmock/gmock.h>

#include <algorithm>
#include <set>
#include <string>

#include "base/prng.h"
#include "core/state/unwritten_state.h"

namespace gavel::core {
namespace {

TEST(RowOrder, IsThatOfTheKeysWhateverTheyShare) {
    using statemachine::Table;
    Prng prng(1);
    std::set<statemachine::RowKey> keys;
    RowBlocks blocks;
    while (keys.size() < 20'000) {
        statemachine::RowKey key{prng.below(2) == 0 ? Table::keys : Table::versions,
                                 std::string(prng.below(9) == 0 ? 500 : prng.below(16), '\0')};
        for (auto left = prng.below(9); left > 0; --left) key.key += "\0\7\xFF"[prng.below(3)];
        if (keys.insert(key).second) blocks.push_back({key, {}});
    }

    const auto rows = sort_rows(std::move(blocks), [] {});

    EXPECT_TRUE(std::ranges::equal(rows, keys, {}, &statemachine::Row::key));
}

TEST(RowOrder, LetsTheWriterPauseWhileItSorts) {
    Prng prng(1);
    RowBlocks blocks;
    for (int row = 0; row < 10'000; ++row)
        blocks.push_back({{{}, std::to_string(prng.below(1ULL << 60U))}, {}});
    int calls = 0;

    sort_rows(std::move(blocks), [&calls] { ++calls; });

    EXPECT_GT(calls, 100);
}

TEST(RowOrder, AcceptsACommitWithoutRows) {
    EXPECT_TRUE(sort_rows({}, [] {}).empty());
}

}  // namespace
}  // namespace gavel::core
