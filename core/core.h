#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "core/config.h"
#include "core/context.h"
#include "core/leader/cluster_clock.h"
#include "core/leader/key_expiry.h"
#include "core/leader/leader_duties.h"
#include "core/leader/leadership_transfer.h"
#include "core/leader/lease_timers.h"
#include "core/leader/proposals.h"
#include "core/membership/format_upgrade.h"
#include "core/membership/peer_health.h"
#include "core/membership/report_exchange.h"
#include "core/requests/client_requests.h"
#include "core/requests/lease_requests.h"
#include "core/requests/lock_waits.h"
#include "core/requests/read_index.h"
#include "core/snapshot/snapshot_transfer.h"
#include "core/state/execution_queue.h"
#include "core/state/replay.h"
#include "core/state/state_comparison.h"
#include "core/state/unwritten_state.h"
#include "core/status.h"
#include "core/turn.h"

namespace gavel::core {

// A whole member without its threads, clocks, disks and sockets: the replica, the state machine,
// and everything between them and the clients. It is deterministic, and the simulator runs this
// very class. One thread owns it.
//
// The driver passes inputs in, and then calls end_turn() to collect their effects. Core routes each
// input to the part that handles it, executes the chosen commands, and fixes the order in which the
// parts run. No part calls back into Core.
class Core {
public:
    using Config = CoreConfig;
    using Limits = CoreLimits;

    Core(Config config, statemachine::Machine machine, const paxos::Durable& durable,
         paxos::Tick now, statemachine::TimeMs wall, Replayed replayed = {});

    // ---- The turn ----

    // Call this a few times per heartbeat. `now` never goes back, but `wall` may jump.
    void tick(paxos::Tick now, statemachine::TimeMs wall);
    void receive(paxos::MemberId from, proto::PeerMessage&& message);
    // The driver may call this after the input of a turn. A TTL counts from its put's proposal, and
    // the last tick may be from before the client sent that put.
    void set_proposal_time(paxos::Tick now) { proposals_.set_time(now); }
    // The driver may call this right before end_turn(). It treats the result like part of a Turn.
    std::optional<EarlyPart> hand_on();
    // Call this when no other input is waiting. It executes what was chosen, and returns the
    // effects of all inputs since the last turn.
    Turn end_turn();

    // ---- Clients. `ticket` names the request in its answer, and is never used twice. ----

    void submit(std::uint64_t ticket, Submission&& submission) {
        requests_.submit(ticket, std::move(submission));
    }
    void read(std::uint64_t ticket, const ReadOptions& options) { reads_.add(ticket, options); }
    void keep_alive(std::uint64_t ticket, statemachine::SessionId session, std::uint64_t timeout_ms,
                    statemachine::Caller caller = {}) {
        lease_requests_.keep_alive(ticket, session, timeout_ms, std::move(caller));
    }
    void leases(std::uint64_t ticket, std::vector<statemachine::SessionId> sessions,
                std::uint64_t timeout_ms) {
        lease_requests_.query(ticket, std::move(sessions), timeout_ms);
    }
    // Asks the leader to transfer its leadership.
    void hand_over(std::uint64_t ticket, HandOverWish wish, std::uint64_t timeout_ms) {
        transfer_to(transfer_.request(ticket, wish, timeout_ms));
    }

    // ---- Peers ----

    void connected(paxos::MemberId peer);
    void peer_died(paxos::MemberId peer);
    void on_readiness(paxos::MemberId peer, bool is_ready) { peers_.set_ready(peer, is_ready); }
    // The handshake has shown which data directory the peer has.
    void met(paxos::MemberId peer, std::uint64_t incarnation) {
        peers_.record_incarnation(peer, incarnation);
    }
    // Sends the next report with the next tick, because it contains news.
    void report_soon() { reports_.make_due(); }
    // A quorum of the other voters recently reported volumes that are no worse than `worst`.
    // `returning` counts without a report.
    bool others_can_go_on(VolumeState worst = VolumeState::roomy,
                          paxos::MemberId returning = {}) const {
        return peers_.others_can_go_on(worst, returning);
    }
    // That member was removed and is no longer needed: a majority of the remaining voters has
    // stored everything that was chosen while it was a member.
    bool is_dismissed(statemachine::MemberNumber member) const {
        return peers_.is_dismissed(member);
    }

    // ---- This member's resources ----

    // Rejects new commands from now on. Whenever this member leads, it transfers leadership to the
    // most up-to-date voter that is in touch.
    void begin_shutdown();
    // No commands are proposed while the log has no space for them. If that lasts too long, a
    // member that has space takes over.
    void hold_back(bool held);
    static constexpr std::uint64_t held_back_ms_max = LeadershipTransfer::yield_every_ms;
    // Too much is waiting for the disk, so a leader tries to yield.
    void on_overload(bool overloaded);
    // The others learn of this state, and a leader without space yields to one that has some.
    void on_volume(VolumeState state);
    // A leader tries to yield for any other reason.
    void leave_leading() { transfer_to(transfer_.yield()); }
    // This member has no disk space or memory for a larger state. While the leader knows that,
    // commands that would grow the state are rejected.
    void spare_room(bool spared) { context_.health.spares_room = spared; }
    // The state is close to its share on this member, so the plain idempotency keys of its clients
    // must not take the rest.
    void on_low_storage(bool is_low) { context_.health.storage_is_low = is_low; }
    // Removes the oldest versions of keys by empty commands. A leader frees at least `bytes`
    // without rejecting any write. Another member removes a few versions, and only while it has no
    // space.
    void shed_key_history(std::uint64_t bytes);
    // A leader proposes nothing more while so many bytes of values are open. The open values must
    // fit into the log, and may all be executed in one turn.
    void bound_open_bytes(std::size_t bytes) { proposals_.bound_open_bytes(bytes); }
    // Keeps a fetched snapshot back, because installing it ends a core that can still serve.
    void put_snapshots_off(bool are_put_off) { snapshots_.defer_installation(are_put_off); }
    // The snapshot that is being fetched does not fit into memory. The fetch is repeated later.
    void abandon_snapshot() { snapshots_.abandon(); }

    // ---- Storage ----

    // Returns the next commit of the state. Call it only when all earlier records are durable.
    StateBatch take_state_batch() { return unwritten_.take_batch(machine()); }
    // Returns all rows instead, to repair the stored state or to save it a merge. This is slow.
    StateBatch take_whole_state() { return unwritten_.take_whole(machine()); }
    // Returns the cost of all that was executed since the last batch. A restart would repeat it.
    std::uint64_t unwritten_cost() const { return unwritten_.cost(); }
    std::size_t dirty_rows() const { return unwritten_.row_count(); }
    std::uint64_t dirty_bytes() const { return unwritten_.bytes(); }  // See StateBatch::bytes.
    void on_state_durable(Slot slot);
    // The membership has changed, and the removed members wait until this state is on the disk.
    bool owes_a_commit() const {
        return context_.durable_slot.number + 1 < context_.globals().epochs.front().first_slot;
    }
    void on_log_commit(std::uint64_t took_ms) { step(paxos::Committed{took_ms}); }
    void on_log_cut(paxos::Slot oldest) { peers_.on_log_cut(oldest); }
    // Returns the slot up to which the log may be cut. It keeps `keep` commands behind the durable
    // state, and more for members that reported recently. For a member that has `fetched` a
    // snapshot, it keeps all later entries until that member has caught up.
    paxos::Slot cut_point(std::uint64_t keep,
                          const std::map<paxos::MemberId, paxos::Slot>& fetched) const {
        return peers_.cut_point(keep, fetched);
    }

    // ---- Format levels ----

    // An operator wants the newest level, and has seen that all members support it.
    void begin_upgrade() { upgrade_.begin(); }
    // The state's level is only replayed, so the driver must not pass requests of clients in.
    bool awaits_upgrade() const { return upgrade_.is_awaited(context_.globals()); }
    // The driver marks the directory with this level, and calls on_marked() once that is durable.
    statemachine::FormatLevel mark_wanted() const { return upgrade_.wanted(); }
    void on_marked(statemachine::FormatLevel level);

    // ---- Views ----

    const statemachine::Machine& machine() const { return context_.machine; }
    const RevisionIndex& revisions() const { return context_.revisions; }
    const paxos::Replica& replica() const { return context_.replica; }
    const SnapshotSink& snapshot_sink() const { return snapshots_.sink(); }
    bool fetched_rather_than_learned() const { return snapshots_.was_preferred(); }
    // Returns the time on which the voters' clocks agreed at the last tick.
    statemachine::TimeMs time() const { return clock_.time(); }
    // Returns no member if this one neither leads nor hears a leader.
    paxos::MemberId leader() const { return context_.heard_leader(); }
    bool serves() const { return context_.serves(); }
    // This member has had no leader for so long that clients which wait for a lock or a change are
    // better off with another one. An election is over well before that.
    bool is_cut_off() const {
        return !serves() && !has_left() && context_.now - served_at_ >= cut_off_ms;
    }
    static constexpr std::uint64_t cut_off_ms = 3'000;
    // This member has executed its last slot, so its clients must go to another one.
    bool has_left() const { return context_.has_left(); }
    Status status() const;
    void check_invariants() const;

private:
    template <class Message>
    void route(paxos::MemberId from, Message& message);
    void step(const paxos::Input& input);
    void take_messages(std::vector<paxos::Envelope>& from, std::vector<Outgoing>& into);
    void transfer_to(std::optional<paxos::MemberId> successor);
    void on_role(const paxos::RoleReport& role);
    void on_leader_start(const statemachine::RequestId& request);
    void propose_start();
    void propose_queued();
    void execute_some();
    bool execute_first();
    void apply(paxos::Slot slot, const statemachine::Entry& entry, std::uint64_t cost);
    void run_leader_timers();
    void expire_requests();

    Context context_;
    paxos::Tick served_at_ = context_.now;
    Turn turn_;
    ClusterClock clock_;
    FormatUpgrade upgrade_;
    UnwrittenState unwritten_;
    PeerHealth peers_{context_};
    StateComparison comparison_;
    SnapshotTransfer snapshots_{context_, peers_, turn_};
    ReportExchange reports_{context_, snapshots_, peers_, upgrade_, clock_, comparison_, turn_};
    ExecutionQueue chosen_{context_, turn_};

    Proposals proposals_{context_, clock_};
    LeaderDuties duties_{context_, peers_, upgrade_, proposals_};
    LeaseTimers timers_{context_, peers_, proposals_};
    KeyExpiry key_expiry_{context_, proposals_};
    LeadershipTransfer transfer_{context_, peers_, turn_};

    LockWaits waits_{context_, peers_, turn_};
    ClientRequests requests_{context_, proposals_, waits_, turn_};
    ReadIndex reads_{context_, context_.replica, turn_};
    LeaseRequests lease_requests_{context_, reads_, timers_, turn_};

    bool is_executing_ = false;
    paxos::Tick expired_requests_at_{};
    std::array<std::uint64_t, paxos::message_names.size()> sent_{};  // Paxos messages, by kind.
};

}  // namespace gavel::core
