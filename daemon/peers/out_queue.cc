#include "daemon/peers/out_queue.h"

#include <utility>
#include <variant>

#include "daemon/peers/frame.h"

namespace gavel::daemon {
namespace {

constexpr std::size_t length_bytes = 4;

struct UrgencyOf {
    Urgency operator()(const paxos::Message& message) const { return std::visit(*this, message); }
    Urgency operator()(const paxos::Accept&) const { return Urgency::bulk; }
    Urgency operator()(const paxos::Learn&) const { return Urgency::bulk; }
    Urgency operator()(const paxos::LearnAnswer&) const { return Urgency::bulk; }
    Urgency operator()(const proto::Forward&) const { return Urgency::bulk; }
    Urgency operator()(const proto::MemberReport&) const { return Urgency::bulk; }
    Urgency operator()(const proto::BootstrapBase&) const { return Urgency::bulk; }
    Urgency operator()(const proto::Condition&) const { return Urgency::bulk; }
    Urgency operator()(const proto::LeasesAsk&) const { return Urgency::bulk; }
    Urgency operator()(const proto::LeasesAnswer&) const { return Urgency::bulk; }
    Urgency operator()(const proto::SnapshotAsk&) const { return Urgency::bulk; }
    Urgency operator()(const proto::SnapshotChunk&) const { return Urgency::bulk; }
    template <class Other>
    Urgency operator()(const Other&) const {
        return Urgency::urgent;
    }
};

}  // namespace

Urgency urgency(const proto::PeerMessage& message) { return std::visit(UrgencyOf{}, message); }

bool OutQueue::push(Urgency urgency, std::string_view message, std::optional<PayloadId> payload) {
    Class& to = urgency == Urgency::urgent ? urgent_ : bulk_;
    const std::size_t size = length_bytes + message.size();
    if (message.size() > message_bytes_max || to.bytes + size > to.budget) {
        ++dropped_;
        return false;
    }
    if (to.pieces.empty() || to.pieces.back().bytes.size() + size > write_bytes_max) {
        to.pieces.emplace_back();
    }
    append_message(to.pieces.back().bytes, message);
    if (payload) to.pieces.back().payloads.push_back(*payload);
    to.bytes += size;
    return true;
}

OutQueue::Taken OutQueue::take() {
    Taken batch;
    std::size_t bytes = 0;
    take_from(urgent_, batch, bytes);
    take_from(bulk_, batch, bytes);
    return batch;
}

void OutQueue::keep_places() {
    for (const Piece& piece : bulk_.pieces) {
        Piece& onto =
            urgent_.pieces.empty() ? urgent_.pieces.emplace_back() : urgent_.pieces.back();
        onto.bytes += piece.bytes;
        onto.payloads.insert(onto.payloads.end(), piece.payloads.begin(), piece.payloads.end());
    }
    bulk_.pieces.clear();
    urgent_.bytes += std::exchange(bulk_.bytes, 0);
}

void OutQueue::clear() {
    for (Class* each : {&urgent_, &bulk_}) {
        each->pieces.clear();
        each->bytes = 0;
    }
}

void OutQueue::take_from(Class& from, Taken& batch, std::size_t& bytes) {
    while (!from.pieces.empty()) {
        Piece& piece = from.pieces.front();
        const std::size_t size = piece.bytes.size();
        if (bytes > 0 && bytes + size > write_bytes_max) return;
        bytes += size;
        from.bytes -= size;
        batch.pieces.push_back(std::move(piece.bytes));
        batch.payloads.insert(batch.payloads.end(), piece.payloads.begin(), piece.payloads.end());
        from.pieces.pop_front();
    }
}

}  // namespace gavel::daemon
