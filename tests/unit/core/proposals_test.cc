#include "core/leader/proposals.h"

#include <gmock/gmock.h>

#include "tests/unit/core/core_parts.h"

namespace gavel::core {
namespace {

using ProposalsTest = CoreParts;

TEST_F(ProposalsTest, AFollowerQueuesNothing) {
    EXPECT_FALSE(proposals.add({2, 1, 1}, "entry", 0));
    EXPECT_TRUE(proposals.empty());
}

TEST_F(ProposalsTest, AResentCommandIsQueuedOnce) {
    lead();
    EXPECT_TRUE(proposals.add({2, 1, 1}, "entry", 0));
    EXPECT_TRUE(proposals.add({2, 1, 1}, "entry", 0));
    EXPECT_EQ(proposals.size(), 1U);
}

TEST_F(ProposalsTest, ClientsCannotFillTheLeadersReserve) {
    limits.queued_commands = 1;
    lead();
    EXPECT_TRUE(proposals.add({2, 1, 1}, "entry", 0));
    EXPECT_FALSE(proposals.add({2, 1, 2}, "entry", 0));
    EXPECT_EQ(proposals.own_capacity(), limits.pace.commands);
}

TEST_F(ProposalsTest, AMemberMayForwardOnlyItsOwnRequests) {
    lead();
    const Bytes entry(proto::encode(
        statemachine::Entry{.request = {2, 1, 1}, .command = statemachine::PinMembers{}}));
    proposals.add_forwarded(peer3, entry);
    EXPECT_TRUE(proposals.empty());
    proposals.add_forwarded(peer2, entry);
    EXPECT_EQ(proposals.size(), 1U);
}

}  // namespace
}  // namespace gavel::core
