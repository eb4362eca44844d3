#include "daemon/peers/send_scheduler.h"

#include <algorithm>
#include <limits>
#include <span>
#include <utility>
#include <variant>

namespace gavel::daemon {

bool SendScheduler::push(Urgency urgency, std::string_view message,
                         std::optional<PayloadId> payload, bool is_awaited, Time now) {
    if (!queue_.push(urgency, message, payload)) return false;
    is_awaited_ = is_awaited_ || is_awaited;
    if (payload) queued_at_.emplace(*payload, now);
    return true;
}

std::optional<SendScheduler::Time> SendScheduler::end_turn(Time now) {
    if (is_awaited_ || queue_.empty() || !queue_.is_short() || now >= next_frame_at_)
        return std::nullopt;
    // Otherwise a commit notice would overtake its values, and the peer would request them.
    queue_.keep_places();
    return next_frame_at_;
}

OutQueue::Taken SendScheduler::take_frame(Time now) {
    // Every frame counts, but the next one is never more than one interval away.
    next_frame_at_ = std::clamp(next_frame_at_, now - (burst - 1) * interval_, now) + interval_;
    OutQueue::Taken frame = queue_.take();
    if (queue_.empty()) is_awaited_ = false;
    return frame;
}

void SendScheduler::on_frame_sent(std::vector<PayloadId> payloads, std::uint64_t end) {
    if (!payloads.empty()) unacknowledged_.push_back({std::move(payloads), end});
}

// Each poll is a system call, and retransmissions come only after whole heartbeat intervals.
bool SendScheduler::is_poll_due(Time now) const {
    return !queued_at_.empty() && now - polled_at_ >= std::chrono::milliseconds(4);
}

void SendScheduler::on_acknowledged(std::uint64_t bytes, Time now) {
    polled_at_ = now;
    // A response gets as long as its request took, because it is small but waits for a disk. A
    // forwarded command gets twice that: it comes back whole, and its commit notice may queue.
    const auto deadline = [&](const PayloadId& payload) {
        const int factor = payload.kind == PayloadId::Kind::forward ? 2 : 1;
        const Time::duration took = now - queued_at_.at(payload);
        return now + std::min<Time::duration>(factor * took, response_time_max);
    };
    while (!unacknowledged_.empty() && unacknowledged_.front().end <= bytes) {
        for (const PayloadId& payload : unacknowledged_.front().payloads)
            unanswered_.push({deadline(payload), payload});
        unacknowledged_.pop_front();
    }
    for (; !unanswered_.empty() && unanswered_.top().until <= now; unanswered_.pop())
        queued_at_.erase(unanswered_.top().payload);
}

void SendScheduler::on_disconnected() {
    queue_.clear();
    queued_at_.clear();
    unacknowledged_.clear();
    unanswered_ = {};
}

void SendScheduler::Priority::follow(paxos::Ballot ballot,
                                     const std::vector<paxos::MemberId>& voters) {
    if (ballot == ballot_ && voters == voters_) return;
    ballot_ = ballot;
    voters_ = voters;
    votes_.clear();
    for (const paxos::MemberId voter : voters) votes_.push_back({voter});
    heartbeat_acks_ = votes_;
    record(heartbeat_acks_, {self_, std::numeric_limits<std::uint64_t>::max()});
}

void SendScheduler::Priority::on_message(paxos::MemberId from, const proto::PeerMessage& message) {
    const auto* inner = std::get_if<paxos::Message>(&message);
    if (const auto* vote = std::get_if<paxos::Accepted>(inner)) {
        if (vote->ballot == ballot_) record(votes_, {from, vote->slot.number});
    } else if (const auto* ack = std::get_if<paxos::HeartbeatAck>(inner)) {
        if (ack->ballot == ballot_) record(heartbeat_acks_, {from, ack->round});
    } else if (std::holds_alternative<proto::Forward>(message)) {
        has_writers_until_[from] = ticks_ + writer_ticks;
    }
}

// A member responds to its writers from its own execution, so it awaits values and commit notices.
// Its readers need no rule, because the response with their read index flushes the whole queue.
bool SendScheduler::Priority::is_awaited(paxos::MemberId to,
                                         const proto::PeerMessage& message) const {
    // In the other modes a read may wait for slots that are still open.
    if (mode_.kind != paxos::LearnerMode::Kind::leader) return true;
    const auto writers = has_writers_until_.find(to);
    if (writers != has_writers_until_.end() && ticks_ < writers->second) return true;
    const auto* inner = std::get_if<paxos::Message>(&message);
    if (std::get_if<paxos::Accept>(inner) != nullptr) return is_in_fastest_quorum(votes_, to);
    if (const auto* heartbeat = std::get_if<paxos::Heartbeat>(inner))
        return heartbeat->round != 0 && is_in_fastest_quorum(heartbeat_acks_, to);
    return true;
}

void SendScheduler::Priority::record(Ranking& ranking, Response response) {
    auto place = std::ranges::find(ranking, response.from, &Response::from);
    if (place == ranking.end() || response.number <= place->number) return;
    *place = response;
    for (; place != ranking.begin() && (place - 1)->number < response.number; --place)
        std::iter_swap(place, place - 1);
}

// This holds for every member until a quorum has responded.
bool SendScheduler::Priority::is_in_fastest_quorum(const Ranking& ranking, paxos::MemberId member) {
    if (ranking.empty()) return true;
    const auto quorum = std::span(ranking).first(ranking.size() / 2 + 1);
    return quorum.back().number == 0 || std::ranges::contains(quorum, member, &Response::from);
}

}  // namespace gavel::daemon
