#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/result.h"
#include "core/gateway.h"
#include "core/leader/cluster_clock.h"
#include "core/leader/lease_book.h"
#include "core/membership/member_plan.h"
#include "core/membership/format_upgrade.h"
#include "core/requests/abandoned_waits.h"
#include "core/requests/lock_admission_queue.h"
#include "core/requests/admission_queue.h"
#include "core/snapshot/snapshot_sink.h"
#include "core/state/dirty_rows.h"
#include "core/state/hash_book.h"
#include "core/state/replay.h"
#include "paxos/options.h"
#include "paxos/replica.h"
#include "proto/peer_message.h"
#include "statemachine/machine.h"

namespace gavel::core {

using proto::VolumeState;

struct Outgoing {
    Outgoing() = default;
    // For emplace_back(), which saves a move: that is dear with so many alternatives.
    template <class Message = proto::PeerMessage>
    Outgoing(paxos::MemberId peer, Message&& what)
        : to(peer), message(std::forward<Message>(what)) {}

    paxos::MemberId to{};
    proto::PeerMessage message{};
};

// The part of a turn that disks and other members can work on while this one executes.
struct EarlyPart {
    std::vector<paxos::Record> records{};
    std::vector<Outgoing> once_durable{};
    std::vector<Outgoing> at_once{};
};

// What one turn of the core asks of the world. Whoever drives the core (the node, the simulator)
// spends it: messages and, in whichever order, records and what waits for them to the log's writer;
// then changes to those who watch; then the answers.
struct Turn {
    // A list that is used gets room for so many at once, or each would be moved twice more.
    static constexpr std::size_t usual_count = 32;

    struct Submitted {
        std::uint64_t ticket{};
        SubmitResult result{};
    };
    struct ReadReady {  // To be served from the state as it is now.
        std::uint64_t ticket{};
        std::optional<Failure> failure{};
    };
    struct KeptAlive {
        std::uint64_t ticket{};
        KeepAliveResult result{};
    };
    struct Leases {
        std::uint64_t ticket{};
        core::Leases leases{};
    };
    struct HandedOver {
        std::uint64_t ticket{};
        HandOverResult result{};
    };
    using Answer = std::variant<Submitted, ReadReady, KeptAlive, Leases, HandedOver>;

    std::vector<paxos::Record> records{};
    std::vector<Outgoing> once_durable{};  // Those to the member itself go to Core::receive.
    std::vector<Outgoing> at_once{};
    std::vector<statemachine::Ptr<statemachine::Change>> changes{};
    bool schemas_changed{};
    bool has_more{};  // Chosen commands wait to be executed: the next turn is due at once.
    bool long_command_follows = false;  // It waits for the next turn.
    // What operators did to locks by force while this member led, for the diary.
    std::vector<statemachine::Event> forced{};
    std::vector<statemachine::LockEvent> lapsed{};  // Likewise: locks lost with their sessions.
    std::vector<Answer> answers{};
    std::vector<paxos::LogRead> log_reads{};
    std::map<paxos::MemberId, proto::SnapshotAsk> snapshot_asks{};
    // The verified state of another member, ahead of this one's. Once the rest of the turn is
    // spent this core has ended: the member begins anew from that state, durably, with a new boot.
    std::unique_ptr<statemachine::Machine> snapshot{};
    // This member was removed, and nobody needs it any more: it may end.
    bool retired{};
    std::vector<paxos::RoleReport> roles{};  // For the diary.
    // What became of a slot that Config::skipped names, for the diary.
    struct Named {
        enum class Fate : std::uint8_t { awaited, behind, skipped, executed, empty };
        paxos::Slot slot{};
        Fate fate{};
    };
    std::vector<Named> named{};
    // Chosen commands that this version cannot decode, and that nobody named to be skipped: nothing
    // of this turn may be spent, and the member must end.
    std::set<paxos::Slot> undecodable{};
    // A majority agrees on another state at that slot: nothing of this turn may be spent, and the
    // member must end.
    std::optional<paxos::Slot> diverged{};
};

// Rows changed since the last hand-over and the globals they belong to: one commit of the state.
struct StateBatch {
    RowBlocks rows{};  // Each key once; not sorted.
    statemachine::Globals globals{};
    std::uint64_t bytes{};  // Of pages that it writes anew, about.
    bool is_whole{};        // It has all rows, changed or not.
};

// A whole member without its threads, clocks, disks and sockets: the replica, the state machine and
// what lies between them and the clients. Deterministic; the simulator runs this very object.
//
// It numbers the commands of its clients and proposes them again until they are executed (exactly
// once, by the state's request window), hands them to the leader, stamps what it proposes when it
// leads, keeps sessions alive and lets them lapse (leader only), and remembers who waits for what.
// Owned by one thread. Every queue is bounded by Limits; what does not fit is answered at once.
class Core {
public:
    struct Limits {
        std::size_t submissions = 4'000;  // Of own clients, not yet executed; below the window.
        std::size_t waits = 20'000;       // Own clients that wait for a lock.
        std::size_t reads = 20'000;
        std::size_t keep_alives = 20'000;
        std::size_t lease_questions = 1'000;   // Own ones; and those that this leader confirms.
        std::size_t hand_overs = 64;           // Asked of a leader by own clients.
        std::size_t queued_commands = 16'384;  // At the leader, waiting for the window.
        std::size_t queued_bytes = 64 << 20;
        // Slots that a member without any state executes, one by one, rather than to fetch the
        // state of another: which is much faster, the state being smaller than what led to it.
        std::uint64_t replayed = 10'000;
        std::uint64_t successor_lag = caught_up_lag_max;  // Slots; further behind, only force.
        LeaseBook::Pace pace{};  // At each tick: what is due for many at once is spread out.
        AdmissionQueue::Limits sluice{};
        LockAdmissionQueue::Limits lock_line{};
        // Of what one turn executes (core/requests/cost.h), while no more than so much is left
        // for the next.
        std::uint64_t turn_cost = 1 << 20;
        std::size_t unexecuted = 1'024;
        std::size_t unexecuted_bytes = 16 << 20;
        // Beside older programs, a member sees to it after so long that states are compared.
        std::uint64_t compared_within_ms = 2'000;
    };
    struct Config {
        paxos::MemberId self{};
        std::uint64_t boot{};
        std::uint64_t incarnation{};  // Of the data directory.
        std::uint64_t seed{};
        paxos::Options protocol{};
        bool elections = true;  // False only in tests: stands when told, at any time.
        std::string client_address{};
        std::string version{};
        // Lower only in tests, where the core stands for an older program.
        statemachine::FormatLevel newest_level = statemachine::newest_level;
        statemachine::FormatLevel marked = statemachine::first_level;  // The directory's.
        // False: a founder had an older program, and a state at its beginning may be years old.
        bool rises_if_new = true;
        Limits limits{};
        paxos::Limits paxos_limits{};
        // Slots that are executed as no-ops if their commands cannot be decoded, the same on all
        // members.
        std::set<paxos::Slot> skipped{};
    };

    Core(Config config, statemachine::Machine machine, const paxos::Durable& durable,
         paxos::Tick now, statemachine::TimeMs wall, Replayed replayed = {});

    // `now` never goes back; `wall` may jump. At least a few times per heartbeat.
    void tick(paxos::Tick now, statemachine::TimeMs wall);
    void receive(paxos::MemberId from, proto::PeerMessage&& message);
    void peer_died(paxos::MemberId peer);
    void on_readiness(paxos::MemberId peer, bool is_ready);  // As it says itself.
    // It can be reached.
    void connected(paxos::MemberId peer);
    // The handshake with a member told which data directory it has.
    void met(paxos::MemberId peer, std::uint64_t incarnation);

    // `ticket` names the request in the answer; the caller never uses one twice.
    void submit(std::uint64_t ticket, Submission&& submission);
    void read(std::uint64_t ticket, const ReadOptions& options);
    void keep_alive(std::uint64_t ticket, statemachine::SessionId session, std::uint64_t timeout_ms,
                    statemachine::Caller caller = {});
    void leases(std::uint64_t ticket, std::vector<statemachine::SessionId> sessions,
                std::uint64_t timeout_ms);

    // Gets whoever leads to let that voter lead.
    void hand_over(std::uint64_t ticket, HandOverWish wish, std::uint64_t timeout_ms);

    // Hands leadership to the best informed voter that is in touch, whenever this member leads, and
    // refuses new commands from now on.
    void begin_shutdown();

    // Right before end_turn(), if the driver likes. It is spent like the same fields of a Turn.
    std::optional<EarlyPart> hand_on();
    // No other input is waiting: executes what was chosen, and gives everything that the inputs
    // since the last turn led to.
    Turn end_turn();

    // What the state's writer is to make durable next; only when every record of earlier turns is.
    StateBatch take_state_batch();
    // Instead of that, to mend the stored state or to spare it a merge. It takes time for each row.
    StateBatch take_whole_state();
    // Of all that was executed since: a start would have to do that again.
    std::uint64_t dirty_weight() const { return dirty_weight_; }
    std::size_t dirty_rows() const { return dirty_->size(); }
    std::uint64_t dirty_bytes() const { return dirty_->bytes(); }  // As StateBatch::bytes.

    // What clients want is not proposed while the log has no room for it. When that goes on for too
    // long another member leads, if there is one that could.
    void hold_back(bool held);
    static constexpr std::uint64_t held_back_ms_max = 2'000;
    // More waits for the disk than it should. As a leader this member would rather that another one
    // led, but not so often that leadership goes around: all disks take the same.
    void on_overload(bool overloaded);
    void leave_leading();  // Likewise, for any other reason.

    // This member has no disk space or memory for a larger state: while it leads, or the leader
    // hears of it, what would add to the state is refused.
    void spare_room(bool spared) { spares_room_ = spared; }
    // The state is close to its share on this member, so the plain idempotency keys of its clients
    // must not take the rest.
    void on_low_storage(bool is_low) { storage_is_low_ = is_low; }
    // Removes the oldest versions of keys by empty commands. A leader frees at least `bytes`
    // without rejecting any write. Another member removes a few versions, and only while it spares
    // room.
    void shed_key_history(std::uint64_t bytes);
    // The others are told, and a leader without room lets a member lead that is better off.
    void on_volume(VolumeState state);
    // A fetched state stays here meanwhile. To install one ends this core, which can still serve.
    void put_snapshots_off(bool are_put_off) { are_snapshots_put_off_ = are_put_off; }
    // A quorum of the other voters has said lately that its volumes are no worse than that.
    // `returning` counts without a word.
    bool others_can_go_on(VolumeState worst = VolumeState::roomy,
                          paxos::MemberId returning = {}) const;

    // As a leader it proposes no more while so many bytes of values are open. What is open must fit
    // into the log, and may all be executed in one turn.
    void bound_open_bytes(std::size_t bytes) { open_bytes_max_ = bytes; }

    // Sends the next report to the others with the next tick: something in it is news to them.
    void report_soon() { reported_at_ = {}; }

    // An operator wants the newest level, and has seen that all members can follow.
    void begin_rise() { rise_.begin(); }
    bool awaits_first_rise() const { return rise_.is_awaited(now_, machine_.globals()); }
    // The directory is to be marked with that level, and on_marked() told when the mark is durable.
    statemachine::FormatLevel mark_wanted() const { return rise_.wanted(); }
    void on_marked(statemachine::FormatLevel level);

    // What the voters' clocks agree on, as of the last tick.
    statemachine::TimeMs time() const { return clocks_.time(); }

    // The state as of that slot is on the disk now.
    void on_state_durable(statemachine::Revision applied);
    void on_log_commit(std::uint64_t took_ms) { step(paxos::Committed{took_ms}); }
    void on_log_cut(paxos::Slot oldest) { log_oldest_ = oldest; }
    // The members have changed, and those who left wait until this state is on the disk.
    bool owes_a_commit() const {
        return durable_applied_ + 1 < machine_.globals().epochs.front().first_slot;
    }

    // The log may be cut up to here, when so many entries are to be kept behind the durable state:
    // some more for members that were heard from lately. Those who `fetched` a snapshot of that
    // slot are kept all that follows it, while they install it and while they catch up. Whoever
    // needs what was cut fetches a snapshot.
    paxos::Slot cut_point(std::uint64_t keep,
                          const std::map<paxos::MemberId, paxos::Slot>& fetched) const;

    // That member was removed, and nobody needs it any more: a majority of those who follow have on
    // their disks what the set that it was in held.
    bool is_dismissed(statemachine::MemberNumber member) const;
    // This member has executed its last slot. It hears of no leader again, so clients are sent on.
    bool has_left() const;

    const statemachine::Machine& machine() const { return machine_; }
    const paxos::Replica& replica() const { return replica_; }
    const SnapshotSink& snapshot_sink() const { return sink_; }
    bool fetched_rather_than_learned() const { return bool(learns_later_until_); }
    // Who leads; nobody, when this member neither leads nor hears who does.
    paxos::MemberId leader() const {
        return hears_leader() ? replica_.leader() : paxos::MemberId{};
    }
    // It leads, or hears who does.
    bool serves() const { return leader_started_ || hears_leader(); }
    Status status() const;
    void check_invariants() const;

private:
    // Of a member's silence: two of its reports are missing.
    static constexpr std::uint64_t overdue_ms = 2'400;

    struct Pending {             // A command of an own client, not yet executed.
        std::uint64_t ticket{};  // 0: the client was answered already.
        statemachine::RequestId request{};
        Bytes entry{};
        paxos::Tick asked_at{};
        paxos::Tick deadline{};
        paxos::Tick last_sent{};
        bool sent{};
        bool is_filler{};  // No client's: whoever sent it sends another if it is lost.
        statemachine::DurationMs wait{};
        std::optional<std::weak_ptr<void>> asker{};

        // Nobody waits for it: it must not take a lock minutes later.
        bool is_given_up() const { return asker && asker->expired(); }
    };
    struct Wait {
        std::uint64_t ticket{};
        paxos::Tick deadline{};
        statemachine::Revision attempt{};  // Of the acquire that it came with.
        bool opened_session{};  // By the acquire itself: the client is told of it by the grant.
        std::optional<std::weak_ptr<void>> asker{};
        statemachine::Ptr<statemachine::Rights> certified{};

        bool is_over(paxos::Tick now) const {
            return deadline <= now || (asker && asker->expired());
        }
    };
    // Own clients of one place in a queue: more than one only where one request was repeated. Of
    // several locks the first that was asked for is named, since they come together.
    struct Waits {
        statemachine::SessionId session{};
        std::string lock{};
        std::vector<Wait> waiting{};
    };
    struct Read {
        std::uint64_t ticket{};
        statemachine::Revision min_revision{};
        paxos::Tick asked_at{};
        paxos::Tick deadline{};
        bool confirmed{};  // By a leader, whose index it waits for.
    };
    struct OwnKeepAlive {
        std::uint64_t ticket{};
        statemachine::SessionId session{};
        paxos::Tick asked_at{};
        paxos::Tick deadline{};
        paxos::Tick last_sent{};
        statemachine::Caller caller{};
    };
    // A keep-alive that this leader confirms like a read.
    struct Confirming {
        paxos::MemberId from{};
        std::uint64_t number{};
        statemachine::SessionId session{};
        statemachine::Caller caller{};
    };
    struct OwnLeasesAsk {
        std::uint64_t ticket{};
        paxos::Tick deadline{};
    };
    // A question about leases that this leader confirms like a read.
    struct LeasesAsked {
        paxos::MemberId from{};
        proto::LeasesAsk ask{};
    };
    struct OwnHandOver {
        std::uint64_t ticket{};
        HandOverWish wish{};     // To 0: any but `from`.
        paxos::MemberId from{};  // Who led when it was first asked; 0: not asked yet.
        paxos::Tick deadline{};
        paxos::Tick last_sent{};
    };
    struct Report {
        proto::MemberReport report{};
        paxos::Tick at{};
        // Behind this member when it said so: by now both are further.
        std::uint64_t lag{};
    };
    // What is common to the commands that may wait for locks.
    struct Acquire {
        statemachine::SessionId session{};
        const std::string* lock{};
        statemachine::DurationMs wait{};
    };

    void step(const paxos::Input& input);
    void spend(paxos::Effects effects);
    void take_messages(std::vector<paxos::Envelope>& from, std::vector<Outgoing>& into);
    void begin_executing_anew();
    bool is_far_behind() const;
    void execute_some();
    void look_ahead();
    // False: it is left for the next turn.
    bool execute(const paxos::Chosen& chosen, bool may_wait);
    void note_named_slots();
    Result<statemachine::Entry> command_in(const paxos::Chosen& chosen);
    static std::optional<Acquire> acquire_of(const statemachine::Command& command);
    void settle(const statemachine::Entry& entry, const statemachine::Applied& applied);
    void time_what_began(const statemachine::Entry& entry, const statemachine::Applied& applied);
    void note_lock_delays(const statemachine::Command& command);
    statemachine::DurationMs delay_of_lapsed(const statemachine::Lock& lock,
                                             const statemachine::Applied& applied) const;
    void answer_own(const statemachine::Entry& entry, const statemachine::Applied& applied);
    void tell_who_waits(const statemachine::Entry& entry, const statemachine::Applied& applied);
    void supersede(Waits& waits, const statemachine::Waiter& by,
                   const statemachine::Outcome& outcome);
    statemachine::Outcome end_of_wait(const Wait& wait, statemachine::SessionId session,
                                      const std::string& lock,
                                      const statemachine::LockHeld* left) const;
    statemachine::LockHeld held_by_others(const std::string& lock) const;
    void tell(const Wait& wait, statemachine::SessionId session, statemachine::Outcome outcome,
              bool repeated = false);
    void end_leases(const statemachine::Entry& entry, const statemachine::Applied& applied);
    void answer(std::uint64_t ticket, SubmitResult&& result);
    void on_role(const paxos::RoleReport& role);
    void on_read_confirmed(const paxos::ReadConfirmed& confirmed);
    void on_question_confirmed(std::uint64_t read);

    void on(paxos::MemberId from, paxos::Message&& message);
    void on(paxos::MemberId from, proto::Forward forward);
    void on(paxos::MemberId from, const proto::KeepAlive& keep_alive);
    void on(paxos::MemberId from, const proto::KeepAliveAnswer& answer);
    void on(paxos::MemberId from, proto::LeasesAsk ask);
    void on(paxos::MemberId from, const proto::LeasesAnswer& answer);
    void on(paxos::MemberId from, const proto::HandOverAsk& ask);
    void on(paxos::MemberId from, proto::MemberReport report);
    void on(paxos::MemberId from, const proto::Standing& standing);
    void on(paxos::MemberId, const proto::Condition&) {}      // The drivers tell it each other.
    void on(paxos::MemberId, const proto::BootstrapBase&) {}  // Likewise.
    void on(paxos::MemberId from, proto::SnapshotAsk ask);
    void on(paxos::MemberId from, proto::SnapshotChunk chunk);

    void send(paxos::MemberId to, proto::PeerMessage message);
    void send_off(std::uint64_t ticket, Submission&& submission);
    void let_heavy_ones_go();
    void on_done(std::uint64_t ticket);
    void dispatch(Pending& pending);
    void dispatch_keep_alive(std::uint64_t number);
    void dispatch(OwnHandOver& own);
    void answer_hand_overs();
    void hand_over_again();
    void leave_to(paxos::MemberId member);
    bool is_near(paxos::MemberId member) const;
    enum class Fitness : std::uint8_t { any, near, near_with_room };
    std::optional<paxos::MemberId> successor(Fitness fitness) const;
    bool in_touch(paxos::MemberId member) const;
    // Who is cut off goes on believing in the leader that it followed last.
    bool hears_leader() const { return replica_.leader() && replica_.hears_leader(); }
    // It hears no leader, and too few voters for an election.
    bool lacks_majority() const;
    bool room_is_spared() const;
    void ask_reads_again();
    bool enqueue(statemachine::RequestId request, Bytes entry);
    std::size_t room_for_own() const;
    void propose_own(statemachine::Command command);
    void propose_own(statemachine::Command command, statemachine::FormatLevel level);
    bool may_open_more();
    void pump();
    void propose_start();
    void start_leading();
    void stop_leasing();
    std::optional<statemachine::DurationMs> renew(statemachine::SessionId id);
    void confirm_keep_alive(const Confirming& confirming);
    void answer_keep_alive(const Confirming& confirming, proto::KeepAliveAnswer answer);
    void answer_leases(const LeasesAsked& asked, bool confirmed);
    void run_leader_timers();
    void advance_age_clock();
    void tend_members();
    void pin_directories();
    void promote_who_caught_up();
    statemachine::Revision settled() const;
    void expire_requests();
    void end_waits_of_the_absent();
    void resend();
    void serve_ready_reads();
    void report_to_others();
    proto::MemberReport own_report() const;
    void tell_standing(paxos::MemberId to);
    void tend_clocks();
    bool lacks_latest_date() const;
    statemachine::TimeMs stamp() const;
    std::optional<statemachine::Reading> reading() const;
    void propose_rise();
    std::optional<Alarm> alarm_of_clock() const;
    std::optional<statemachine::Revision> compared_with_old_programs() const;
    void seek_comparison();
    statemachine::Revision compared() const;
    void ask_for_snapshot(std::optional<SnapshotSink::Question> question);
    void fetch_rather_than_learn();
    bool learns_later() const;
    void go_on_fetching();
    bool needs_snapshot(paxos::MemberId member) const;
    bool is_behind_the_log(const proto::MemberReport& report) const;
    void tell_need_of_snapshot();
    void tell_once_caught_up();
    void hand_out_a_snapshot();
    statemachine::Revision durable_at(paxos::MemberId member) const;
    void check_for_divergence();
    std::vector<Alarm> alarms() const;
    std::vector<Alarm> alarms_of_bounds() const;
    std::string why_not_ready() const;  // Empty: it is ready.
    MemberView view_of(const statemachine::Member& member) const;
    std::vector<Alarm> alarms_of_silence() const;
    std::uint64_t next_read_id() { return ++last_read_; }

    Config config_;
    statemachine::Machine machine_;
    paxos::Replica replica_;
    paxos::Tick now_;
    const paxos::Tick started_at_;
    statemachine::TimeMs wall_;
    ClusterClock clocks_;
    Rise rise_;
    Turn turn_;
    std::set<paxos::Slot> undecodable_{};  // Nothing is executed from the first of them on.
    bool shutting_down_ = false;
    std::set<paxos::MemberId> left_to_;  // Were asked to lead since then.

    // Chosen, and not executed yet.
    std::deque<paxos::Chosen> chosen_;
    std::size_t chosen_bytes_ = 0;
    std::uint64_t turn_weight_ = 0;
    paxos::Slot announced_{};  // Was known to be chosen when the last turn ended.
    paxos::Slot expected_{};   // The state machine was told of the commands up to here.
    bool is_executing_ = false;

    // Own clients.
    AdmissionQueue sluice_{config_.limits.sluice};
    LockAdmissionQueue lock_line_{config_.limits.lock_line};
    std::uint64_t last_number_ = 0;
    std::map<std::uint64_t, Pending> pending_;
    std::map<statemachine::Revision, Waits> waits_;  // By place.
    std::size_t wait_count_ = 0;
    std::uint64_t last_read_ = 0;
    std::map<std::uint64_t, Read> reads_;                   // Awaiting their index, by read id.
    std::multimap<statemachine::Revision, Read> ready_at_;  // Awaiting this applied slot.
    std::uint64_t last_question_;
    std::map<std::uint64_t, OwnKeepAlive> keep_alives_;
    std::map<std::uint64_t, OwnLeasesAsk> leases_asks_;
    std::vector<OwnHandOver> hand_overs_;
    paxos::Tick expired_requests_at_{};

    // Leading.
    std::deque<Bytes> queue_;
    std::size_t queue_bytes_ = 0;
    std::set<statemachine::RequestId> taken_;  // Queued or proposed, and not yet executed.
    std::deque<std::size_t> open_sizes_;  // Of the latest proposals, as many as slots are open.
    std::size_t open_bytes_ = 0;
    std::size_t open_bytes_max_ = SIZE_MAX;
    bool spares_room_ = false;
    bool storage_is_low_ = false;
    std::optional<paxos::Tick> held_back_since_;
    bool overloaded_ = false;
    VolumeState volume_ = VolumeState::roomy;
    paxos::Tick led_since_{};
    statemachine::TimeMs time_at_start_{};  // The logged time that its start left.
    paxos::Tick start_executed_at_{};
    paxos::Tick timers_run_at_{};
    paxos::Tick awake_since_{};  // A leader that stalled has not listened.
    paxos::Tick left_leading_at_{};
    std::optional<statemachine::RequestId> leader_start_;  // Proposed at this ballot.
    bool leader_started_ = false;  // ... and executed, no other one behind it.
    bool starts_anew_ = false;     // Its start is to be proposed once more.
    AbandonedWaits absences_{};
    LeaseBook leases_;
    // Of the sessions that the command in hand lets lapse: once it is executed they may be gone.
    std::map<statemachine::SessionId, statemachine::DurationMs> lock_delays_;
    std::map<std::uint64_t, Confirming> confirming_;     // By read id.
    std::map<std::uint64_t, LeasesAsked> leases_asked_;  // By read id.
    // Both, once confirmed, until what others may have executed already is executed here.
    std::multimap<statemachine::Revision, std::uint64_t> confirmed_at_;
    std::optional<paxos::Tick> pinned_at_;
    std::optional<paxos::Tick> raised_at_;
    std::optional<paxos::Tick> aged_at_;
    statemachine::Revision shedding_until_{};  // The last slot that shed_key_history() has filled.
    std::optional<paxos::Tick> promoted_at_;
    std::uint64_t promoted_from_epoch_ = 0;

    // State on its way to the disk.
    statemachine::Revision durable_applied_;
    std::unique_ptr<DirtyRows> dirty_;
    std::uint64_t dirty_weight_ = 0;

    // Others.
    std::map<paxos::MemberId, Report> reports_;
    std::map<paxos::MemberId, paxos::Tick> contact_;
    std::set<paxos::MemberId> unready_;                      // Dead, or by their own word.
    std::map<paxos::MemberId, paxos::Tick> expected_since_;  // To be heard from.
    std::map<paxos::MemberId, std::uint64_t> incarnations_;
    paxos::Tick reported_at_{};
    HashBook hashes_;
    statemachine::Revision sought_slot_ = 0;  // At which states are to be compared.
    paxos::Tick sought_at_ = started_at_;
    std::uint64_t comparisons_sought_ = 0;
    SnapshotSink sink_;
    bool are_snapshots_put_off_ = false;
    bool needs_snapshot_ = false;
    bool catches_up_ = false;
    paxos::Slot log_oldest_{};
    std::optional<paxos::Tick> learns_later_until_;                  // A fetch makes headway.
    std::array<std::uint64_t, paxos::message_names.size()> sent_{};  // To others, by kind.
    std::uint64_t proposals_ = 0;
    std::uint64_t reads_served_ = 0;
};

}  // namespace gavel::core
