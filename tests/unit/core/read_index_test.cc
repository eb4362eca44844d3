#include "core/requests/read_index.h"

#include <gmock/gmock.h>

#include "tests/unit/core/core_parts.h"

namespace gavel::core {
namespace {

using ReadIndexTest = CoreParts;

TEST_F(ReadIndexTest, AReadWaitsForItsConfirmationAndThenForItsIndex) {
    reads.add(7, {.timeout = ten_seconds});
    reads.serve_ready();
    reads.on_confirmed({.read = 1, .index = {1}});
    reads.serve_ready();
    EXPECT_TRUE(turn.answers.empty());

    context.machine.apply_noop(Slot{1});
    reads.serve_ready();
    EXPECT_FALSE(take_answers<Turn::ReadReady>().at(0).failure.has_value());
}

TEST_F(ReadIndexTest, AnIndexThatIsNotKnownToBeChosenIsRequestedAgainFromANewLeader) {
    reads.add(7, {.timeout = ten_seconds});
    reads.on_confirmed({.read = 1, .index = {5}});
    reads.on_new_leader();
    reads.on_confirmed({.read = 2, .index = {0}});
    reads.serve_ready();
    EXPECT_EQ(take_answers<Turn::ReadReady>().at(0).ticket, 7U);
}

TEST_F(ReadIndexTest, AnExpiredReadIsWithdrawnFromTheReplica) {
    reads.add(7, {.timeout = ten_seconds});
    EXPECT_EQ(context.replica.reads_waiting(), 1U);
    advance(10'000);
    reads.expire(expiry());
    EXPECT_EQ(take_answers<Turn::ReadReady>().at(0).failure.value().kind, Failure::Kind::no_leader);
    EXPECT_EQ(context.replica.reads_waiting(), 0U);
}

}  // namespace
}  // namespace gavel::core
