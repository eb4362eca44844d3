#include "core/snapshot/snapshot_transfer.h"

#include <cstdint>
#include <utility>
#include <vector>

namespace gavel::core {
namespace {

using paxos::MemberId;

// Learning resumes when a fetch has made no progress for this long.
constexpr std::uint64_t fetch_stalled_ms = 1'000;

}  // namespace

SnapshotTransfer::SnapshotTransfer(const Context& context, const PeerHealth& peers, Turn& turn)
    : context_(context),
      peers_(peers),
      turn_(turn),
      sink_(context.machine.limits(), context.globals().alpha) {}

void SnapshotTransfer::send(std::optional<SnapshotSink::Question> question) {
    if (question) turn_.send(question->to, std::move(question->ask));
}

void SnapshotTransfer::fetch_from(MemberId source) {
    send(sink_.want(source, context_.replica.chosen_prefix(), context_.now));
}

void SnapshotTransfer::fetch_if_faster() {
    if (context_.machine.slot().number != 0 || learning_suspended_until_) return;
    const paxos::Replica& replica = context_.replica;
    if (replica.known_chosen() <= replica.chosen_prefix() + context_.config.limits.replayed) return;
    // A follower that this member has met is probably reachable, and less busy than the leader.
    MemberId source = replica.leader();
    for (const MemberId member : replica.membership().everyone()) {
        if (member == replica.leader() || member == context_.self()) continue;
        if (peers_.incarnation_of(member).has_value()) source = member;
    }
    if (!source || source == context_.self()) return;
    learning_suspended_until_ = context_.now + fetch_stalled_ms;
    fetch_from(source);
}

void SnapshotTransfer::on_chunk(MemberId from, proto::SnapshotChunk chunk) {
    const std::uint64_t before = sink_.bytes();
    send(sink_.on_chunk(from, std::move(chunk), context_.replica.chosen_prefix(), context_.now));
    if (learning_suspended_until_ && sink_.bytes() > before) {
        learning_suspended_until_ = context_.now + fetch_stalled_ms;
    }
}

void SnapshotTransfer::tick() {
    std::vector<MemberId> others = context_.replica.membership().everyone();
    std::erase(others, context_.self());
    send(sink_.tick(others, context_.replica.chosen_prefix(), context_.now));
}

bool SnapshotTransfer::suspends_learning() const {
    return learning_suspended_until_ && context_.now < *learning_suspended_until_ &&
           context_.machine.slot().number == 0 && sink_.source();
}

bool SnapshotTransfer::take_caught_up() {
    return context_.machine.slot().number >= context_.replica.known_chosen().number &&
           std::exchange(is_catching_up_, false);
}

bool SnapshotTransfer::update_need() {
    const bool needed = sink_.source() || sink_.is_complete();
    return std::exchange(is_needed_, needed) != needed;
}

void SnapshotTransfer::deliver() {
    if (is_deferred_) return;
    auto whole = sink_.take();
    if (!whole || whole->slot().number <= context_.replica.chosen_prefix().number) return;
    // The state of another bootstrap may be at a later slot, but holds nothing of this cluster.
    const auto founded_at = context_.globals().founded_at;
    if (founded_at != 0 && whole->globals().founded_at != founded_at) return;
    turn_.snapshot = std::move(whole);
}

}  // namespace gavel::core
