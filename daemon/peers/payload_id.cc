#include "daemon/peers/payload_id.h"

#include <variant>

#include "base/crc32c.h"
#include "base/hash.h"

namespace gavel::daemon {
namespace {

struct PayloadIdOf {
    using Found = std::optional<PayloadId>;
    paxos::Ballot leading;

    Found operator()(const paxos::Message& message) const { return std::visit(*this, message); }
    // A second value at one ballot must reach the acceptor, which halts on that fault.
    Found operator()(const paxos::Accept& accept) const {
        return PayloadId{
            PayloadId::Kind::accept,
            {accept.ballot.number(), accept.slot.number, crc32c(accept.value.command.view())}};
    }
    Found operator()(const paxos::Promise& part) const {
        if (part.reports.empty()) return std::nullopt;
        return PayloadId{PayloadId::Kind::promise,
                         {part.ballot.number(), part.first.number, part.last.number}};
    }
    Found operator()(const paxos::LearnAnswer& answer) const {
        if (answer.values.empty()) return std::nullopt;
        return PayloadId{PayloadId::Kind::learn_answer, {answer.from.number}};
    }
    // The ballot counts, because a re-elected leader has dropped the commands that it had. If two
    // commands collide, the second leaves with a later retransmission.
    Found operator()(const proto::Forward& forward) const {
        return PayloadId{PayloadId::Kind::forward,
                         {forward.entry.size(), crc32c(forward.entry.view()), leading.number()}};
    }
    Found operator()(const proto::SnapshotChunk& chunk) const {
        const auto table = static_cast<std::uint64_t>(chunk.after.table);
        return PayloadId{PayloadId::Kind::snapshot_chunk,
                         {chunk.applied, table, hash64(chunk.after.key)}};
    }
    template <class Other>
    Found operator()(const Other&) const {
        return std::nullopt;
    }
};

}  // namespace

std::optional<PayloadId> payload_id_of(const proto::PeerMessage& message, paxos::Ballot leading) {
    return std::visit(PayloadIdOf{leading}, message);
}

}  // namespace gavel::daemon
