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

    // Of member 1, whose clock shows `own` from its start on. The log is an hour old.
    TimeMs agreed(std::size_t size, TimeMs own, const std::vector<TimeMs>& others) {
        ClusterClock book({1}, {}, own);
        for (std::uint16_t id = 2; const TimeMs clock : others) book.record({id++}, clock);
        book.tick({}, own, std::span(voters).first(size), right - 3'600'000);
        return book.is_agreed() ? book.time() : 0;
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
    ClusterClock book({1}, {}, right + years);
    book.tick({10}, right, voters, right - 5);
    EXPECT_EQ(book.time(), right);
    book.tick({30}, right + years, voters, right - 5);
    EXPECT_EQ(book.time(), right + 20);
}

TEST_F(Clocks, CountNoVoterThatHasLongBeenSilent) {
    const auto three = std::span(voters).first(3);
    ClusterClock book({1}, {}, right);
    book.record({2}, right);
    book.record({3}, right + years);
    book.tick({}, right, three, right);
    book.record({2}, right + years);
    book.tick({6'000}, right + 6'000, three, right);
    EXPECT_EQ(book.time(), right + 6'000);
}

TEST_F(Clocks, LetTheLogDecideOnceANewcomerHasOne) {
    const auto three = std::span(voters).first(3);
    for (const TimeMs own : {right, right - years}) {
        ClusterClock book({4}, {}, own);
        book.record({1}, right);
        book.record({2}, right - years);
        book.tick({}, own, three, 0);
        EXPECT_EQ(book.time(), own);
        book.tick({}, own, three, right - 5);
        EXPECT_EQ(book.time(), right);
    }
}

TEST_F(Clocks, DoNotAddAPauseToWhatWasToldDuringIt) {
    ClusterClock book({1}, {}, right);
    for (const paxos::MemberId other : {voters[1], voters[2]}) book.record(other, right + 60'000);
    book.tick({60'000}, right + 60'000, std::span(voters).first(3), right);
    EXPECT_EQ(book.time(), right + 60'000);
}

TEST_F(Clocks, ChooseAnewWhenAMemberThatWasAwayHasCaughtUp) {
    const auto three = std::span(voters).first(3);
    const TimeMs stopped = right - years;
    ClusterClock book({1}, {}, stopped);
    book.record({2}, right);
    book.tick({}, stopped, three, stopped);
    ASSERT_EQ(book.time(), stopped);

    ClusterClock before_a_tick = book;
    before_a_tick.follow(right - 5);
    book.tick({}, stopped, three, right - 5);

    EXPECT_EQ(book.time(), right);
    EXPECT_EQ(before_a_tick.time(), right);
}

TEST_F(Clocks, ForgetAJumpThatDatedNothing) {
    const auto three = std::span(voters).first(3);
    for (const TimeMs at_start : {right, right + years}) {
        ClusterClock book({1}, {}, at_start);
        for (const TimeMs both : {at_start, right + years}) {
            book.record({2}, both);
            book.tick({}, both, three, right);
            ASSERT_EQ(book.time(), both);
        }
        book.tick({}, right, three, right);
        EXPECT_EQ(book.time(), right);
    }
}

TEST_F(Clocks, KeepTheirChoiceWhileTheLogIsQuiet) {
    const auto three = std::span(voters).first(3);
    const TimeMs stopped = right - years;
    ClusterClock book({1}, {}, stopped);
    for (const paxos::MemberId other : {voters[1], voters[2]}) {
        book.record(other, right);
        book.tick({}, stopped, three, stopped);
    }
    book.record({2}, right + 6'000);
    book.tick({6'000}, stopped, three, stopped);
    EXPECT_EQ(book.time(), right + 6'000);
}

}  // namespace
}  // namespace gavel::core
