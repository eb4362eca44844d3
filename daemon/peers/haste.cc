#include "daemon/peers/haste.h"

#include <limits>
#include <variant>

namespace gavel::daemon {

void Haste::follow(paxos::Ballot leading, const std::vector<paxos::MemberId>& voters) {
    if (leading == leading_ && voters == voters_) return;
    leading_ = leading;
    voters_ = voters;
    voting_ = confirming_ = FrontRunners(voters);
    confirming_.on_answer(self_, std::numeric_limits<std::uint64_t>::max());
}

void Haste::tick() {
    ++ticks_;
    std::erase_if(forwarded_at_,
                  [this](const auto& one) { return ticks_ - one.second >= writers_ticks; });
}

void Haste::on_message(paxos::MemberId from, const proto::PeerMessage& message) {
    const auto* inner = std::get_if<paxos::Message>(&message);
    if (const auto* vote = std::get_if<paxos::Accepted>(inner)) {
        if (vote->ballot == leading_) voting_.on_answer(from, vote->slot.number);
    } else if (const auto* ack = std::get_if<paxos::HeartbeatAck>(inner)) {
        if (ack->ballot == leading_) confirming_.on_answer(from, ack->round);
    } else if (std::holds_alternative<proto::Forward>(message)) {
        forwarded_at_[from] = ticks_;
    }
}

// A member answers its writers from its own execution, so it awaits values and commit notices. Its
// readers need no rule: the answer with their index takes along all that was held.
bool Haste::is_awaited(paxos::MemberId to, const proto::PeerMessage& message) const {
    // In the other modes a read may wait for slots that are still open.
    if (mode_.kind != paxos::LearnerMode::Kind::leader) return true;
    if (forwarded_at_.contains(to)) return true;
    const auto* inner = std::get_if<paxos::Message>(&message);
    if (std::get_if<paxos::Accept>(inner) != nullptr) return voting_.includes(to);
    if (const auto* heartbeat = std::get_if<paxos::Heartbeat>(inner))
        return heartbeat->round != 0 && confirming_.includes(to);
    return true;
}

}  // namespace gavel::daemon
