#include "persistence/legacy/row_pipeline.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <stdexcept>

namespace gavel::persistence {
namespace {

void add_numbered(RowRelay& relay, std::uint64_t count) {
    for (std::uint64_t number = 1; number <= count; ++number)
        relay.add(statemachine::KeyView{.version = number});
}

TEST(RowRelay, HandsOnEveryRowInOrder) {
    for (const std::uint64_t count : {0U, 1U, 2'048U, 2'049U, 100'000U}) {
        std::uint64_t taken = 0;

        RowRelay::run([count](RowRelay& relay) { add_numbered(relay, count); },
                      [&taken](const RowRelay::Item& item) {
                          ASSERT_EQ(std::get<statemachine::KeyView>(item).version, ++taken);
                      });

        EXPECT_EQ(taken, count);
    }
}

TEST(RowRelay, ThrowsWhatTheReaderThrows) {
    const auto read = [](RowRelay& relay) {
        add_numbered(relay, 10'000);
        throw std::range_error("damaged");
    };

    EXPECT_THROW(RowRelay::run(read, [](const RowRelay::Item&) {}), std::range_error);
}

TEST(RowRelay, LeavesNoReaderWaitingForATakerThatThrew) {
    const auto read = [](RowRelay& relay) { add_numbered(relay, 100'000); };
    const auto take = [](const RowRelay::Item&) { throw std::range_error("no memory"); };

    EXPECT_THROW(RowRelay::run(read, take), std::range_error);
}

}  // namespace
}  // namespace gavel::persistence
