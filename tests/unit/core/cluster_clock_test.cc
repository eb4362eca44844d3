#include "core/leader/cluster_clock.h"

#include <gtest/gtest.h>

#include <vector>

namespace gavel::core {
namespace {

class Clocks : public testing::Test {
protected:
    using TimeMs = statemachine::TimeMs;
    static constexpr TimeMs right = 1'700'000'000'000;
    static constexpr TimeMs years = 300'000'000'000;

    // Returns the time of member 1, whose clock has shown `own` since its start. The log is an hour
    // old.
    TimeMs agreed(std::size_t size, TimeMs own, const std::vector<TimeMs>& others) {
        ClusterClock cluster_clock({1}, {}, own);
        for (std::uint16_t id = 2; const TimeMs clock : others) cluster_clock.record({id++}, clock);
        cluster_clock.tick({}, own, std::span(voters).first(size), right - 3'600'000);
        return cluster_clock.is_agreed() ? cluster_clock.time() : 0;
    }

    const std::vector<paxos::MemberId> voters{{1}, {2}, {3}, {4}, {5}};
};

TEST_F(Clocks, OutvoteAWrongMinority) {
    for (const TimeMs wrong : {right + years, right - years}) {
        EXPECT_EQ(agreed(3, wrong, {right, right}), right);
        EXPECT_EQ(agreed(3, right, {wrong, right}), right);
        EXPECT_EQ(agreed(5, wrong, {wrong, right, right, right}), right);
    }
}

TEST_F(Clocks, LetTheLogDecideWhereTheSilentVotersCould) {
    for (const TimeMs wrong : {right + years, right - years}) {
        EXPECT_EQ(agreed(3, wrong, {right}), right);
        EXPECT_EQ(agreed(2, wrong, {right}), right);
        EXPECT_EQ(agreed(5, wrong, {wrong, right}), right);
    }
}

TEST_F(Clocks, FollowAMajorityHoweverFarItIsFromTheLog) {
    EXPECT_EQ(agreed(3, right, {right + years, right + years}), right + years);
    EXPECT_EQ(agreed(1, right + years, {}), right + years);
}

TEST_F(Clocks, AgreeOnNothingWithoutAMajority) { EXPECT_EQ(agreed(5, right, {right}), 0); }

TEST_F(Clocks, TakeAnUnconfirmedJumpOnlyTowardsTheLog) {
    ClusterClock cluster_clock({1}, {}, right + years);
    cluster_clock.tick({10}, right, voters, right - 5);
    EXPECT_EQ(cluster_clock.time(), right);
    cluster_clock.tick({30}, right + years, voters, right - 5);
    EXPECT_EQ(cluster_clock.time(), right + 20);
}

TEST_F(Clocks, CountNoVoterThatHasLongBeenSilent) {
    const auto three = std::span(voters).first(3);
    ClusterClock cluster_clock({1}, {}, right);
    cluster_clock.record({2}, right);
    cluster_clock.record({3}, right + years);
    cluster_clock.tick({}, right, three, right);
    cluster_clock.record({2}, right + years);
    cluster_clock.tick({6'000}, right + 6'000, three, right);
    EXPECT_EQ(cluster_clock.time(), right + 6'000);
}

TEST_F(Clocks, LetTheLogDecideOnceAJoiningMemberHasOne) {
    const auto three = std::span(voters).first(3);
    for (const TimeMs own : {right, right - years}) {
        ClusterClock cluster_clock({4}, {}, own);
        cluster_clock.record({1}, right);
        cluster_clock.record({2}, right - years);
        cluster_clock.tick({}, own, three, 0);
        EXPECT_EQ(cluster_clock.time(), own);
        cluster_clock.tick({}, own, three, right - 5);
        EXPECT_EQ(cluster_clock.time(), right);
    }
}

TEST_F(Clocks, DoNotAddAPauseToAReportReceivedDuringIt) {
    ClusterClock cluster_clock({1}, {}, right);
    for (const paxos::MemberId other : {voters[1], voters[2]})
        cluster_clock.record(other, right + 60'000);
    cluster_clock.tick({60'000}, right + 60'000, std::span(voters).first(3), right);
    EXPECT_EQ(cluster_clock.time(), right + 60'000);
}

TEST_F(Clocks, ChooseAgainWhenAnOfflineMemberHasCaughtUp) {
    const auto three = std::span(voters).first(3);
    const TimeMs stopped = right - years;
    ClusterClock cluster_clock({1}, {}, stopped);
    cluster_clock.record({2}, right);
    cluster_clock.tick({}, stopped, three, stopped);
    ASSERT_EQ(cluster_clock.time(), stopped);

    ClusterClock before_a_tick = cluster_clock;
    before_a_tick.follow(right - 5);
    cluster_clock.tick({}, stopped, three, right - 5);

    EXPECT_EQ(cluster_clock.time(), right);
    EXPECT_EQ(before_a_tick.time(), right);
}

TEST_F(Clocks, ForgetAJumpThatReachedNoCommand) {
    const auto three = std::span(voters).first(3);
    for (const TimeMs at_start : {right, right + years}) {
        ClusterClock cluster_clock({1}, {}, at_start);
        for (const TimeMs both : {at_start, right + years}) {
            cluster_clock.record({2}, both);
            cluster_clock.tick({}, both, three, right);
            ASSERT_EQ(cluster_clock.time(), both);
        }
        cluster_clock.tick({}, right, three, right);
        EXPECT_EQ(cluster_clock.time(), right);
    }
}

TEST_F(Clocks, KeepTheirChoiceWhileTheLogIsQuiet) {
    const auto three = std::span(voters).first(3);
    const TimeMs stopped = right - years;
    ClusterClock cluster_clock({1}, {}, stopped);
    for (const paxos::MemberId other : {voters[1], voters[2]}) {
        cluster_clock.record(other, right);
        cluster_clock.tick({}, stopped, three, stopped);
    }
    cluster_clock.record({2}, right + 6'000);
    cluster_clock.tick({6'000}, stopped, three, stopped);
    EXPECT_EQ(cluster_clock.time(), right + 6'000);
}

}  // namespace
}  // namespace gavel::core
