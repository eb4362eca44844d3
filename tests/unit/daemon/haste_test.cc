#include "daemon/peers/haste.h"

#include <gmock/gmock.h>

namespace gavel::daemon {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

// Member 1 leads. Members 4 and 5 have no vote at first.
class HasteTest : public testing::Test {
protected:
    HasteTest() { haste.follow(leading, {{1}, {2}, {3}}); }

    void vote(std::uint64_t slot, std::initializer_list<std::uint16_t> in_turn) {
        for (const std::uint16_t member : in_turn)
            haste.on_message({member}, paxos::Message(paxos::Accepted{leading, {slot}}));
    }
    std::vector<int> who_awaits(const paxos::Message& message) const {
        std::vector<int> members;
        for (std::uint16_t member = 2; member <= 5; ++member) {
            if (haste.is_awaited({member}, message)) members.push_back(member);
        }
        return members;
    }

    paxos::Ballot leading{1, {1}};
    Haste haste{{1}, {}};
};

TEST_F(HasteTest, HurriesValuesToTheMajorityThatVotedFirst) {
    vote(1, {4, 3, 1, 2});
    EXPECT_THAT(who_awaits(paxos::Accept{}), ElementsAre(3));

    vote(2, {1, 2});
    EXPECT_THAT(who_awaits(paxos::Accept{}), ElementsAre(2)) << "member 3 stalls";

    vote(2, {3});
    vote(1, {2});
    EXPECT_THAT(who_awaits(paxos::Accept{}), ElementsAre(2)) << "late votes change nothing";
}

TEST_F(HasteTest, NeedsBothFollowersWhereTheLeadersDiskIsTheSlowest) {
    vote(1, {2, 3, 1});

    EXPECT_THAT(who_awaits(paxos::Accept{}), ElementsAre(2, 3));
}

TEST_F(HasteTest, BeginsAnewWithOtherVoters) {
    vote(1, {1, 2, 3});

    haste.follow(leading, {{1}, {2}, {3}, {4}, {5}});
    vote(2, {5, 1});
    EXPECT_THAT(who_awaits(paxos::Accept{}), ElementsAre(2, 3, 4, 5));

    vote(2, {3, 2});
    EXPECT_THAT(who_awaits(paxos::Accept{}), ElementsAre(3, 5));
}

TEST_F(HasteTest, CountsNoVoteOfAnotherBallot) {
    vote(1, {1, 2});

    haste.follow({2, {1}}, {{1}, {2}, {3}});
    vote(2, {1, 2});

    EXPECT_THAT(who_awaits(paxos::Accept{}), ElementsAre(2, 3, 4, 5));
}

TEST_F(HasteTest, ConfirmsReadsByTheQuickestLineWhateverTheDisksDo) {
    vote(1, {1, 2});

    haste.on_message({3}, paxos::Message(paxos::HeartbeatAck{leading, 7}));
    haste.on_message({2}, paxos::Message(paxos::HeartbeatAck{leading, 7}));

    EXPECT_THAT(who_awaits(paxos::Heartbeat{.round = 8}), ElementsAre(3));
}

TEST_F(HasteTest, HurriesEverythingToAMemberWhileItHasWriters) {
    vote(1, {1, 2});

    haste.on_message({3}, proto::Forward{});
    for (std::uint64_t tick = 1; tick < Haste::writers_ticks; ++tick) haste.tick();
    EXPECT_THAT(who_awaits(paxos::Accept{}), ElementsAre(2, 3));
    EXPECT_THAT(who_awaits(paxos::Heartbeat{}), ElementsAre(3));

    haste.tick();
    EXPECT_THAT(who_awaits(paxos::Heartbeat{}), IsEmpty());
}

TEST_F(HasteTest, HoldsNoOtherMessageBack) {
    vote(1, {1, 2});

    EXPECT_THAT(who_awaits(paxos::ReadIndexAnswer{}), ElementsAre(2, 3, 4, 5));
    EXPECT_THAT(who_awaits(paxos::HandOver{}), ElementsAre(2, 3, 4, 5));
}

TEST_F(HasteTest, HoldsNothingBackWhereOthersLearnByVotes) {
    haste = Haste({1}, {paxos::LearnerMode::Kind::set, 1});
    haste.follow(leading, {{1}, {2}, {3}});

    vote(1, {1, 2});

    EXPECT_THAT(who_awaits(paxos::Accept{}), ElementsAre(2, 3, 4, 5));
    EXPECT_THAT(who_awaits(paxos::Heartbeat{}), ElementsAre(2, 3, 4, 5));
}

}  // namespace
}  // namespace gavel::daemon
