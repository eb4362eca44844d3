// Voters that are removed.

#include <gtest/gtest.h>

#include "stage.h"

namespace gavel::scenarios {
namespace {

using statemachine::ChangeMembers;
using statemachine::RemoveMember;
using statemachine::Role;
using statemachine::SetRole;

class Farewell : public testing::Test {
protected:
    Farewell() : stage({.voters = {3, 4, 5}, .learners = {1, 2}}) {}

    void replace() {
        stage.begin(5, ChangeMembers{stage.core(5).machine().globals().epochs.back().number,
                                     {SetRole{1, Role::voter}, SetRole{2, Role::voter},
                                      RemoveMember{3}, RemoveMember{4}}});
    }
    // It knows that no open slot is its own to vote in, so it stands no more.
    bool knows(Id removed) {
        return !stage.core(removed).replica().membership().may_stand({removed});
    }

    Stage stage;
};

// Protects against removed voters that a quorum of the old set, themselves, makes depose the
// leader.
TEST_F(Farewell, RemovedVotersLearnItBeforeTheyWouldStand) {
    ASSERT_TRUE(stage.elect(5));
    replace();
    EXPECT_TRUE(stage.run_until([&] { return knows(3) && knows(4); }, 300));
    EXPECT_TRUE(stage.leads(5));
}

TEST_F(Farewell, IsSaidAgainWhereItGetsLost) {
    ASSERT_TRUE(stage.elect(5));
    stage.run_for(50);
    int lost = 0;
    stage.lose([&](Id from, Id to, const auto& message) {
        return from == 5 && (to == 3 || to == 4) && as<paxos::Heartbeat>(message) != nullptr &&
               ++lost <= 6;
    });
    replace();
    EXPECT_TRUE(stage.run_until([&] { return knows(3) && knows(4); }, 600));
    EXPECT_GT(lost, 6);
}

// A leader tells whoever left for a while, not for ever.
TEST_F(Farewell, Ends) {
    ASSERT_TRUE(stage.elect(5));
    replace();
    stage.run_for(3'000);
    int told = 0;
    stage.lose([&](Id from, Id to, const auto& message) {
        told += from == 5 && to == 3 && as<paxos::Heartbeat>(message) != nullptr ? 1 : 0;
        return false;
    });
    stage.run_for(1'000);
    EXPECT_EQ(told, 0);
}

// They heard nothing of what ended their membership. What they ask as if they still had a vote
// reaches members of the new set.
TEST_F(Farewell, RemovedVotersThatHeardNothingDeposeNobody) {
    ASSERT_TRUE(stage.elect(5));
    stage.run_for(200);
    stage.lose([&](Id from, Id to, const auto& message) {
        return from == 5 && (to == 3 || to == 4) && as<paxos::Heartbeat>(message) != nullptr;
    });
    replace();
    stage.run_for(700);
    ASSERT_FALSE(knows(3) || knows(4));
    stage.stand(3);  // With the yes of 4.
    for (int times = 0; times < 100; ++times) {
        stage.run_for(10);
        ASSERT_TRUE(stage.leads(5)) << "after " << times * 10 << " ms";
    }
    EXPECT_TRUE(stage.write(5));
}

}  // namespace
}  // namespace gavel::scenarios
