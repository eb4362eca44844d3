#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <queue>
#include <string_view>
#include <vector>

#include "daemon/peers/out_queue.h"

namespace gavel::daemon {

// Decides when the messages for one peer leave:
//  1. A message that a client waits for leaves at the end of the turn, with all that is queued.
//  2. Other messages leave at once on a quiet connection, and once per interval on a busy one,
//     because each frame wakes the peer and usually costs it a sync. Without this rule, a
//     single client's put costs 33% more CPU time.
//  3. A retransmission is dropped while the original is in flight. The protocol cannot tell a slow
//     link from a loss, and a duplicate would delay everything behind it and cause more duplicates.
//     Without this rule, a slow link carries large values four times.
// Owned by a DialledPeer and used only on the core thread. It reads no clock and does no I/O.
class SendScheduler {
public:
    class Priority;
    using Time = std::chrono::steady_clock::time_point;
    // A connection is busy once it is this many frames ahead of one frame per interval.
    static constexpr int burst = 16;
    // If the peer has dropped a message, its retransmission is delayed by at most this time.
    static constexpr std::chrono::seconds response_time_max{4};

    SendScheduler(OutQueue::Budget budget, Time::duration interval)
        : queue_(budget), interval_(interval) {}

    const OutQueue& queue() const { return queue_; }
    void set_bulk_budget(std::size_t bytes) { queue_.set_bulk_budget(bytes); }
    // A payload is in flight from push() until the peer's response can have arrived.
    bool is_in_flight(const PayloadId& payload) const { return queued_at_.contains(payload); }
    // Returns false if the queue is full. The payload must not be in flight.
    bool push(Urgency urgency, std::string_view message, std::optional<PayloadId> payload,
              bool is_awaited, Time now);
    void await_all() { is_awaited_ = !queue_.empty(); }
    // Returns the time until which the queue is held back, or nothing if it may leave now.
    std::optional<Time> end_turn(Time now);
    OutQueue::Taken take_frame(Time now);
    // The frame with those payloads ends after `end` bytes of the connection.
    void on_frame_sent(std::vector<PayloadId> payloads, std::uint64_t end);
    // Returns true if the owner should ask the kernel how many bytes the peer has acknowledged.
    bool is_poll_due(Time now) const;
    void on_acknowledged(std::uint64_t bytes, Time now);
    void on_disconnected();

private:
    struct Unacknowledged {
        std::vector<PayloadId> payloads{};
        std::uint64_t end{};
    };
    struct Unanswered {
        Time until{};
        PayloadId payload{};
        bool operator<(const Unanswered& other) const { return until > other.until; }
    };

    OutQueue queue_;
    bool is_awaited_ = false;
    Time::duration interval_;
    Time next_frame_at_ = Time::min();

    boost::unordered_flat_map<PayloadId, Time> queued_at_;
    std::deque<Unacknowledged> unacknowledged_;
    std::priority_queue<Unanswered> unanswered_;  // The earliest is on top.
    Time polled_at_{};
};

// The input of rule 1: a client waits for the leader's messages to the quorum that responded
// fastest last time, and to members with writing clients. A wrong guess costs time, never safety.
// Without the ranking of peers, a single client's put costs 20% more CPU time.
// This compares peers, so PeerNetwork owns one for all connections.
class SendScheduler::Priority {
public:
    // A member counts as having writers for this many ticks after it has forwarded a command.
    static constexpr std::uint64_t writer_ticks = 100;

    Priority(paxos::MemberId self, paxos::LearnerMode mode) : self_(self), mode_(mode) {}

    // Responses count only for one ballot and one set of voters.
    void follow(paxos::Ballot ballot, const std::vector<paxos::MemberId>& voters);
    void tick() { ++ticks_; }
    // This also takes the leader's own votes: if its disk is slowest, it needs one more follower.
    void on_message(paxos::MemberId from, const proto::PeerMessage& message);
    bool is_awaited(paxos::MemberId to, const proto::PeerMessage& message) const;

private:
    struct Response {
        paxos::MemberId from{};
        std::uint64_t number{};
    };
    // It lists the voters by their latest response: the highest number first, then the earliest.
    using Ranking = std::vector<Response>;
    static void record(Ranking& ranking, Response response);
    static bool is_in_fastest_quorum(const Ranking& ranking, paxos::MemberId member);

    paxos::MemberId self_;
    paxos::LearnerMode mode_;
    paxos::Ballot ballot_{};
    std::vector<paxos::MemberId> voters_;
    Ranking votes_;
    Ranking heartbeat_acks_;
    std::uint64_t ticks_ = 0;
    std::map<paxos::MemberId, std::uint64_t> has_writers_until_;
};

}  // namespace gavel::daemon
