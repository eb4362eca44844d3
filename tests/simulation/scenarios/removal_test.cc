// These scenarios remove voters.

#include <gtest/gtest.h>

#include "tests/simulation/scenarios/scripted_cluster.h"

namespace gavel::scenarios {
namespace {

using statemachine::ChangeMembers;
using statemachine::RemoveMember;
using statemachine::Role;
using statemachine::SetRole;

class RemovalNotice : public testing::Test {
protected:
    RemovalNotice() : cluster({.voters = {3, 4, 5}, .learners = {1, 2}}) {}

    void replace() {
        cluster.begin(5, ChangeMembers{cluster.core(5).machine().globals().epochs.back().number,
                                       {SetRole{1, Role::voter}, SetRole{2, Role::voter},
                                        RemoveMember{3}, RemoveMember{4}}});
    }
    // Returns whether the member knows that it has no vote in any open slot, so that it no longer
    // starts elections.
    bool knows(Id removed) {
        return !cluster.core(removed).replica().membership().may_stand({removed});
    }

    ScriptedCluster cluster;
};

// Otherwise the removed voters, which form a quorum of the old set, could depose the leader.
TEST_F(RemovalNotice, ReachesRemovedVotersBeforeTheyStartAnElection) {
    ASSERT_TRUE(cluster.elect(5));
    replace();
    EXPECT_TRUE(cluster.run_until([&] { return knows(3) && knows(4); }, 300));
    EXPECT_TRUE(cluster.leads(5));
}

TEST_F(RemovalNotice, IsSentAgainWhenItIsLost) {
    ASSERT_TRUE(cluster.elect(5));
    cluster.run_for(50);
    int lost = 0;
    cluster.lose([&](Id from, Id to, const auto& message) {
        return from == 5 && (to == 3 || to == 4) && as<paxos::Heartbeat>(message) != nullptr &&
               ++lost <= 6;
    });
    replace();
    EXPECT_TRUE(cluster.run_until([&] { return knows(3) && knows(4); }, 600));
    EXPECT_GT(lost, 6);
}

// A leader notifies removed members only for a limited time.
TEST_F(RemovalNotice, IsNotSentForever) {
    ASSERT_TRUE(cluster.elect(5));
    replace();
    cluster.run_for(3'000);
    int told = 0;
    cluster.lose([&](Id from, Id to, const auto& message) {
        told += from == 5 && to == 3 && as<paxos::Heartbeat>(message) != nullptr ? 1 : 0;
        return false;
    });
    cluster.run_for(1'000);
    EXPECT_EQ(told, 0);
}

// The removed voters never learn of their removal. They start an election as if they still had a
// vote, and their messages reach members of the new set.
TEST_F(RemovalNotice, RemovedVotersThatMissItDoNotDeposeTheLeader) {
    ASSERT_TRUE(cluster.elect(5));
    cluster.run_for(200);
    cluster.lose([&](Id from, Id to, const auto& message) {
        return from == 5 && (to == 3 || to == 4) && as<paxos::Heartbeat>(message) != nullptr;
    });
    replace();
    cluster.run_for(700);
    ASSERT_FALSE(knows(3) || knows(4));
    cluster.start_election(3);  // Member 4 supports it.
    for (int times = 0; times < 100; ++times) {
        cluster.run_for(10);
        ASSERT_TRUE(cluster.leads(5)) << "after " << times * 10 << " ms";
    }
    EXPECT_TRUE(cluster.write(5));
}

}  // namespace
}  // namespace gavel::scenarios
