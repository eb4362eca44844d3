#pragma once

#include <optional>

#include "core/context.h"
#include "core/membership/peer_health.h"
#include "core/snapshot/snapshot_sink.h"
#include "core/turn.h"

namespace gavel::core {

// Decides when this member fetches a snapshot instead of learning the log, and drives the
// SnapshotSink. Owned by Core and used only on its thread.
class SnapshotTransfer {
public:
    SnapshotTransfer(const Context& context, const PeerHealth& peers, Turn& turn);

    // The entries that this member lacks were cut from the log of `source`.
    void fetch_from(paxos::MemberId source);
    // Starts a fetch if this member has no state and the log is long. Call it only while no chosen
    // command awaits execution.
    void fetch_if_faster();
    void on_chunk(paxos::MemberId from, proto::SnapshotChunk chunk);
    void tick();
    void abandon() { sink_.abandon(context_.now); }

    // A first fetch is making progress, so entries learned now would be executed for nothing.
    bool suspends_learning() const;
    void on_learned() { is_catching_up_ = true; }
    // Returns true once after this member has caught up by learning.
    bool take_caught_up();
    // Updates is_needed(), and returns true if it changed.
    bool update_need();

    // While this is set, a complete snapshot stays here.
    void defer_installation(bool deferred) { is_deferred_ = deferred; }
    // Puts a complete snapshot into the turn. Call it only at the end of a turn. Otherwise the sink
    // would request a newer one, and the source would keep its log only for that.
    void deliver();

    bool is_needed() const { return is_needed_; }
    bool was_preferred() const { return learning_suspended_until_.has_value(); }
    const SnapshotSink& sink() const { return sink_; }

private:
    void send(std::optional<SnapshotSink::Question> question);

    const Context& context_;
    const PeerHealth& peers_;
    Turn& turn_;
    SnapshotSink sink_;
    bool is_deferred_ = false;
    bool is_needed_ = false;
    bool is_catching_up_ = false;
    std::optional<paxos::Tick> learning_suspended_until_;
};

}  // namespace gavel::core
