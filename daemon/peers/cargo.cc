#include "daemon/peers/cargo.h"

#include <variant>

#include "base/crc32c.h"
#include "base/hash.h"

namespace gavel::daemon {
namespace {

struct CargoOf {
    using Found = std::optional<Cargo>;
    paxos::Ballot leading;

    Found operator()(const paxos::Message& message) const { return std::visit(*this, message); }
    // A second value at one ballot must reach the acceptor, which halts at such a fault.
    Found operator()(const paxos::Accept& accept) const {
        return Cargo{
            Cargo::Kind::accept,
            {accept.ballot.number(), accept.slot.number, crc32c(accept.value.command.view())}};
    }
    Found operator()(const paxos::Promise& part) const {
        if (part.reports.empty()) return std::nullopt;
        return Cargo{Cargo::Kind::promise,
                     {part.ballot.number(), part.first.number, part.last.number}};
    }
    Found operator()(const paxos::LearnAnswer& answer) const {
        if (answer.values.empty()) return std::nullopt;
        return Cargo{Cargo::Kind::learn_answer, {answer.from.number}};
    }
    // A leader that is elected again has dropped what it had. Where two commands are taken for one,
    // the second leaves when it is repeated.
    Found operator()(const proto::Forward& forward) const {
        return Cargo{Cargo::Kind::forward,
                     {forward.entry.size(), crc32c(forward.entry.view()), leading.number()}};
    }
    Found operator()(const proto::SnapshotChunk& chunk) const {
        const auto table = static_cast<std::uint64_t>(chunk.after.table);
        return Cargo{Cargo::Kind::snapshot_chunk, {chunk.applied, table, hash64(chunk.after.key)}};
    }
    template <class Other>
    Found operator()(const Other&) const {
        return std::nullopt;
    }
};

}  // namespace

std::optional<Cargo> cargo_of(const proto::PeerMessage& message, paxos::Ballot leading) {
    return std::visit(CargoOf{leading}, message);
}

}  // namespace gavel::daemon
