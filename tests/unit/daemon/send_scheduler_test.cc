#include "daemon/peers/send_scheduler.h"

#include <gmock/gmock.h>

#include <chrono>
#include <optional>
#include <vector>

namespace gavel::daemon {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;

class SendSchedulerTest : public testing::Test {
protected:
    using Time = SendScheduler::Time;

    // Returns the time until which a turn with one message is held back.
    std::optional<Time> run_turn(bool is_awaited, Time now) {
        scheduler.push(Urgency::urgent, "heartbeat", {}, is_awaited, now);
        const auto held_until = scheduler.end_turn(now);
        if (!held_until) scheduler.take_frame(now);
        return held_until;
    }
    int frames_at_once(Time now) {
        int frames = 0;
        while (frames < 1'000 && !run_turn(false, now)) ++frames;
        return frames;
    }

    // Sends the payload in a frame of its own, which ends after `end` bytes of the connection.
    void send(const PayloadId& payload, std::uint64_t end) {
        scheduler.push(Urgency::bulk, "value", payload, true, sent_at);
        scheduler.end_turn(sent_at);
        scheduler.on_frame_sent(scheduler.take_frame(sent_at).payloads, end);
    }
    // Returns how long a payload stays in flight after a transfer that took so long.
    std::chrono::milliseconds response_time(PayloadId::Kind kind, std::chrono::milliseconds took) {
        const PayloadId payload{kind, {1}};
        send(payload, 5'000);
        auto waited = 0ms;
        for (; waited < 1min; waited += 1ms) {
            scheduler.on_acknowledged(5'000, sent_at + took + waited);
            if (!scheduler.is_in_flight(payload)) break;
        }
        return waited;
    }

    const Time sent_at{1h};
    const PayloadId first{PayloadId::Kind::accept, {1}};
    const PayloadId second{PayloadId::Kind::accept, {2}};
    SendScheduler scheduler{OutQueue::Budget{}, 2ms};
};

TEST_F(SendSchedulerTest, HoldsNothingBackUntilABurstHasLeft) {
    EXPECT_EQ(frames_at_once(Time(1s)), SendScheduler::burst);
    EXPECT_EQ(frames_at_once(Time(1'001ms)), 0);
    EXPECT_EQ(frames_at_once(Time(1'002ms)), 1);
    EXPECT_EQ(frames_at_once(Time(1h)), SendScheduler::burst);
}

TEST_F(SendSchedulerTest, WaitsOneIntervalHoweverManyAwaitedFramesHaveLeft) {
    for (int frame = 0; frame < 1'000; ++frame) ASSERT_FALSE(run_turn(true, Time(1s)).has_value());

    EXPECT_TRUE(run_turn(false, Time(1s)) == Time(1'002ms));
}

TEST_F(SendSchedulerTest, KeepsAPayloadInFlightUntilItsWholeFrameIsAcknowledged) {
    send(first, 5'000);
    scheduler.push(Urgency::bulk, "value", second, true, sent_at);

    scheduler.on_acknowledged(4'999, sent_at);
    EXPECT_TRUE(scheduler.is_in_flight(first));

    scheduler.on_acknowledged(5'000, sent_at);
    EXPECT_FALSE(scheduler.is_in_flight(first));
    EXPECT_TRUE(scheduler.is_in_flight(second));
}

TEST_F(SendSchedulerTest, WaitsLongerForAResponseOnASlowerLink) {
    EXPECT_EQ(response_time(PayloadId::Kind::accept, 400ms), 400ms);
    EXPECT_EQ(response_time(PayloadId::Kind::forward, 0ms), 0ms);
    EXPECT_EQ(response_time(PayloadId::Kind::forward, 700ms), 1'400ms);
    EXPECT_EQ(response_time(PayloadId::Kind::forward, 1min), SendScheduler::response_time_max);
}

TEST_F(SendSchedulerTest, PollsOnlyWhileAPayloadIsInFlightAndNotAtEveryTurn) {
    EXPECT_FALSE(scheduler.is_poll_due(sent_at));
    send(first, 5'000);

    scheduler.on_acknowledged(0, sent_at);

    EXPECT_FALSE(scheduler.is_poll_due(sent_at + 3ms));
    EXPECT_TRUE(scheduler.is_poll_due(sent_at + 4ms));
}

TEST_F(SendSchedulerTest, HasNothingInFlightAfterADisconnection) {
    send(first, 5'000);
    scheduler.push(Urgency::bulk, "value", second, true, sent_at);

    scheduler.on_disconnected();

    EXPECT_FALSE(scheduler.is_in_flight(first));
    EXPECT_FALSE(scheduler.is_in_flight(second));
    EXPECT_TRUE(scheduler.queue().empty());
}

// Member 1 leads. Members 4 and 5 have no vote at first.
class SendPriorityTest : public testing::Test {
protected:
    SendPriorityTest() { priority.follow(leading, {{1}, {2}, {3}}); }

    void vote(std::uint64_t slot, std::initializer_list<std::uint16_t> in_order) {
        for (const std::uint16_t member : in_order)
            priority.on_message({member}, paxos::Message(paxos::Accepted{leading, {slot}}));
    }
    std::vector<int> who_awaits(const paxos::Message& message) const {
        std::vector<int> members;
        for (std::uint16_t member = 2; member <= 5; ++member) {
            if (priority.is_awaited({member}, message)) members.push_back(member);
        }
        return members;
    }

    paxos::Ballot leading{1, {1}};
    SendScheduler::Priority priority{{1}, {}};
};

TEST_F(SendPriorityTest, FavoursTheQuorumThatVotedFirst) {
    vote(1, {4, 3, 1, 2});
    EXPECT_THAT(who_awaits(paxos::Accept{}), ElementsAre(3));

    vote(2, {1, 2});
    EXPECT_THAT(who_awaits(paxos::Accept{}), ElementsAre(2)) << "member 3 stalls";

    vote(2, {3});
    vote(1, {2});
    EXPECT_THAT(who_awaits(paxos::Accept{}), ElementsAre(2)) << "late votes change nothing";
}

TEST_F(SendPriorityTest, NeedsBothFollowersIfTheLeadersDiskIsTheSlowest) {
    vote(1, {2, 3, 1});

    EXPECT_THAT(who_awaits(paxos::Accept{}), ElementsAre(2, 3));
}

TEST_F(SendPriorityTest, StartsAgainWhenTheVotersChange) {
    vote(1, {1, 2, 3});

    priority.follow(leading, {{1}, {2}, {3}, {4}, {5}});
    vote(2, {5, 1});
    EXPECT_THAT(who_awaits(paxos::Accept{}), ElementsAre(2, 3, 4, 5));

    vote(2, {3, 2});
    EXPECT_THAT(who_awaits(paxos::Accept{}), ElementsAre(3, 5));
}

TEST_F(SendPriorityTest, CountsNoVoteOfAnotherBallot) {
    vote(1, {1, 2});

    priority.follow({2, {1}}, {{1}, {2}, {3}});
    vote(2, {1, 2});

    EXPECT_THAT(who_awaits(paxos::Accept{}), ElementsAre(2, 3, 4, 5));
}

TEST_F(SendPriorityTest, ConfirmsReadsOverTheFastestLinkWhateverTheDisksDo) {
    vote(1, {1, 2});

    priority.on_message({3}, paxos::Message(paxos::HeartbeatAck{leading, 7}));
    priority.on_message({2}, paxos::Message(paxos::HeartbeatAck{leading, 7}));

    EXPECT_THAT(who_awaits(paxos::Heartbeat{.round = 8}), ElementsAre(3));
}

TEST_F(SendPriorityTest, HoldsNothingBackForAMemberWhileItHasWriters) {
    vote(1, {1, 2});

    priority.on_message({3}, proto::Forward{});
    for (std::uint64_t tick = 1; tick < SendScheduler::Priority::writer_ticks; ++tick)
        priority.tick();
    EXPECT_THAT(who_awaits(paxos::Accept{}), ElementsAre(2, 3));
    EXPECT_THAT(who_awaits(paxos::Heartbeat{}), ElementsAre(3));

    priority.tick();
    EXPECT_THAT(who_awaits(paxos::Heartbeat{}), IsEmpty());
}

TEST_F(SendPriorityTest, HoldsNoOtherMessageBack) {
    vote(1, {1, 2});

    EXPECT_THAT(who_awaits(paxos::ReadIndexAnswer{}), ElementsAre(2, 3, 4, 5));
    EXPECT_THAT(who_awaits(paxos::HandOver{}), ElementsAre(2, 3, 4, 5));
}

TEST_F(SendPriorityTest, HoldsNothingBackIfOthersLearnByVotes) {
    priority = SendScheduler::Priority({1}, {paxos::LearnerMode::Kind::set, 1});
    priority.follow(leading, {{1}, {2}, {3}});

    vote(1, {1, 2});

    EXPECT_THAT(who_awaits(paxos::Accept{}), ElementsAre(2, 3, 4, 5));
    EXPECT_THAT(who_awaits(paxos::Heartbeat{}), ElementsAre(2, 3, 4, 5));
}

}  // namespace
}  // namespace gavel::daemon
