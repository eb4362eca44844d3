#include "persistence/legacy/row_pipeline.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <stdexcept>

namespace gavel::persistence {
namespace {

void add_numbered(RowPipeline& pipeline, std::uint64_t count) {
    for (std::uint64_t number = 1; number <= count; ++number)
        pipeline.add(statemachine::KeyView{.version = number});
}

TEST(RowPipeline, PassesEveryRowInOrder) {
    for (const std::uint64_t count : {0U, 1U, 2'048U, 2'049U, 100'000U}) {
        std::uint64_t taken = 0;

        RowPipeline::run([count](RowPipeline& pipeline) { add_numbered(pipeline, count); },
                         [&taken](const RowPipeline::Item& item) {
                             ASSERT_EQ(std::get<statemachine::KeyView>(item).version, ++taken);
                         });

        EXPECT_EQ(taken, count);
    }
}

TEST(RowPipeline, ThrowsWhatTheReaderThrows) {
    const auto read = [](RowPipeline& pipeline) {
        add_numbered(pipeline, 10'000);
        throw std::range_error("corrupt");
    };

    EXPECT_THROW(RowPipeline::run(read, [](const RowPipeline::Item&) {}), std::range_error);
}

TEST(RowPipeline, LeavesNoReaderWaitingForAConsumerThatThrew) {
    const auto read = [](RowPipeline& pipeline) { add_numbered(pipeline, 100'000); };
    const auto take = [](const RowPipeline::Item&) { throw std::range_error("no memory"); };

    EXPECT_THROW(RowPipeline::run(read, take), std::range_error);
}

}  // namespace
}  // namespace gavel::persistence
