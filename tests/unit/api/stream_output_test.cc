#include "api/server/output.h"

#include <gtest/gtest.h>

namespace gavel::api {
namespace {

TEST(StreamOutput, ContinuesWithTheRestOfAPartlyWrittenPiece) {
    StreamOutput output;
    output.add(std::make_shared<const std::string>("first"));

    output.drop_from_sole_piece(3);
    output.on_written(3);
    EXPECT_EQ(output.sole_piece(), "st");
    EXPECT_EQ(output.bytes(), 2U);

    output.drop_from_sole_piece(2);
    output.on_written(2);
    EXPECT_FALSE(output.has_more());
    EXPECT_EQ(output.bytes(), 0U);
}

TEST(StreamOutput, ExemptsOneLargePieceEvenAfterDelayedOutput) {
    const auto piece = std::make_shared<const std::string>(100, 'x');
    StreamOutput output;
    output.add(piece);
    output.exempt();

    for (int i = 0; i < 2; ++i) {
        output.add(piece);
        output.exempt_once();
        EXPECT_EQ(output.exempt_bytes(), 200U);
    }

    output.begin_write();
    output.on_written(300);
    output.add(piece);
    output.exempt_once();
    EXPECT_EQ(output.exempt_bytes(), 100U);
}

TEST(StreamOutput, HasNoSolePieceWithTwoQueuedOrDuringAWrite) {
    const auto piece = std::make_shared<const std::string>("piece");
    StreamOutput output;
    output.add(piece);
    output.add(piece);
    EXPECT_EQ(output.sole_piece(), "");

    output.begin_write();
    output.add(piece);
    EXPECT_EQ(output.sole_piece(), "");

    output.on_written(2 * piece->size());
    EXPECT_EQ(output.sole_piece(), "piece");
}

}  // namespace
}  // namespace gavel::api
