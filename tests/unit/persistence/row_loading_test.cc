// A start loads the row files in ranges of names.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <optional>
#include <string>
#include <utility>

#include "base/prng.h"
#include "tests/unit/persistence/state_in_files.h"

namespace gavel::persistence {
namespace {

using statemachine::PreparedRows;

class RowLoading : public StateInFiles {
protected:
    // Returns the number of batches.
    std::size_t expect_each_row_once_and_in_order() {
        std::size_t batches = 0;
        auto next = model.begin();
        const auto expect_next = [&](const statemachine::Row& row) {
            ASSERT_TRUE(next != model.end());
            ASSERT_EQ(row.key.key, next->first.key);
            ASSERT_TRUE(proto::encode(row.value) == (next++)->second);
        };
        EXPECT_TRUE(open().load_prepared([&](PreparedRows rows) {
            ++batches;
            std::move(rows).drain(expect_next);
        }));
        EXPECT_TRUE(next == model.end());
        return batches;
    }
};

TEST_F(RowLoading, GivesTheNewestRowsOfFilesThatOverlap) {
    Prng prng(3);
    commit(many(20'000, 1'000));
    for (int round = 0; round < 4; ++round) {
        Changes changes;
        for (int count = 0; count < 3'000; ++count) {
            const std::size_t size = prng.below(prng.below(1'000) == 0 ? 300'000 : 1'000);
            changes["k" + std::to_string(prng.below(22'000))] =
                prng.chance(30) ? std::nullopt : std::optional(size);
        }
        commit(changes);
        const std::uint64_t counted = store().bytes_used();

        EXPECT_GT(expect_each_row_once_and_in_order(), 4U);
        EXPECT_EQ(store().bytes_used(), counted);
    }
}

TEST_F(RowLoading, HandlesRangesWhoseRowsAreAllDeleted) {
    commit(many(12'000, 1'000));
    Changes changes = many(12'000, std::nullopt);
    changes.erase("k5000");
    commit(changes);

    EXPECT_GT(expect_each_row_once_and_in_order(), 4U);
}

TEST_F(RowLoading, ReadsLittleTwiceWhenRowsAreLarge) {
    const auto bytes_read = [] {
        std::string name;
        std::uint64_t bytes = 0;
        std::ifstream("/proc/self/io") >> name >> bytes;
        return bytes;
    };
    commit(many(40'000, 1'000));
    for (const std::string number : {"1", "2", "3", "4", "5", "6"})
        commit({{"a" + number, 1'000'000}, {"z" + number, 1'000'000}});
    const std::uint64_t before = bytes_read();
    if (before == 0) GTEST_SKIP() << "the kernel does not count what a process reads";

    expect_each_row_once_and_in_order();

    EXPECT_LT(bytes_read() - before, bytes_of_files() * 5 / 4);
}

TEST_F(RowLoading, GivesKeysInTheFormOfTheTable) {
    commit(many(6'000, 1'000));
    std::size_t kept = 0;

    ASSERT_TRUE(open().load_prepared([&kept](PreparedRows rows) {
        std::move(rows).drain([&kept](const auto&) { ++kept; },
                              [](const statemachine::Row&, auto) { FAIL(); });
    }));

    EXPECT_EQ(kept, 6'000U);
}

TEST_F(RowLoading, DetectsCorruptionInEveryRange) {
    commit(many(9'000, 1'000));
    const auto path = path_of(*names().begin());
    const auto flip = [&path](std::streamoff at) {
        std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
        const auto byte = static_cast<char>(file.seekg(at).get() ^ 1);
        file.seekp(at).put(byte);
    };

    for (std::streamoff at = 0; at < 9'000'000; at += 1'000'000) {
        flip(at);
        EXPECT_THAT(load_error(open()), testing::HasSubstr("is corrupt")) << at;
        flip(at);
    }
    EXPECT_EQ(load_error(open()), "");
}

}  // namespace
}  // namespace gavel::persistence
