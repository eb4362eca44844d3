// Node: its doors and its loop.

#include "daemon/node/node.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <iterator>
#include <utility>

#include "api/access_alarms.h"
#include "api/numbers.h"
#include "base/hash.h"
#include "core/membership/roster.h"
#include "daemon/logging/log.h"
#include "daemon/node/clock.h"
#include "daemon/node/node_impl.h"

namespace gavel::daemon {
namespace {

constexpr std::chrono::milliseconds alive_interval{250};

const char* logged_name(paxos::Role role) {
    switch (role) {
        case paxos::Role::leader:
            return "leader";
        case paxos::Role::candidate:
            return "candidate";
        case paxos::Role::follower:
            break;
    }
    return "follower";
}

const char* logged_name(core::Turn::Named::Fate fate) {
    switch (fate) {
        case core::Turn::Named::Fate::awaited:
            return "not executed yet";
        case core::Turn::Named::Fate::skipped:
            return "skipped: its command cannot be decoded";
        case core::Turn::Named::Fate::executed:
            return "not skipped: its command can be decoded and was executed";
        case core::Turn::Named::Fate::empty:
            return "nothing to skip: the slot has no command";
        case core::Turn::Named::Fate::behind:
            break;
    }
    return "nothing to skip: the state on disk is already past this slot";
}

}  // namespace

// ---- The loop -----------------------------------------------------------------------------------

void Node::Impl::tick() {
    if (stopping_) return;
    watch_volume();
    memory_.tick(Clock::now());
    haste_.tick();
    guests_.tick(Clock::now());
    go_on_founding();
    lobby_.call_up(!is_beginning() && !awaits_first_rise());
    if (core_) {
        tell_time();
        // What it proposes itself has to be recorded, too, and the others' votes may suffice.
        core_->on_overload(disk_.is_overloaded());
        turn();
    }
    if (core_) {
        tend_mark();
        tend_first_access();
        // Of a crowded log only what the durable state holds can go.
        hand_state_over(disk_.log().is_crowded() || core_->owes_a_commit() || needs_state_size());
        disk_.tidy_state();  // Last: marks and commits have the writer first.
        core_->on_state_durable(disk_.durable_applied());
        core_->on_log_cut(disk_.log().oldest());
        disk_.cut(core_->cut_point(options_.log_retain, source_.fetched()));
    }
    disk_.leisure().grant(core_ && writer_may_rest());
    source_.tick(monotonic_now());
    serve_backups();
    note_others();
    tend_addresses();
    if (Clock::now() - alive_at_ >= alive_interval) {
        alive_at_ = Clock::now();
        const core::Status own = status();
        if (options_.alive) options_.alive(own);
        conditions_.observe(own, alive_at_);
        tell_condition(own);
        tell_diary(own);
    }
    timer_.expires_after(tick_interval);
    timer_.async_wait([this](const boost::system::error_code& error) {
        if (!error) tick();
    });
}

void Node::Impl::tell_diary(core::Status own) {
    if (!core_ || leaving_) return;
    // watch_volume() logs this one at once, with its figures.
    if (const auto alarm = alarm_of(volume_)) std::erase(own.alarms, *alarm);
    if (options_.audit_alarms)
        std::ranges::move(options_.audit_alarms(), std::back_inserter(own.alarms));
    std::ranges::move(api::access_alarms(access(), own, !options_.peer_tls.allows_plain),
                      std::back_inserter(own.alarms));
    diary_.note(own, Clock::now());
}

void Node::Impl::tell_time() {
    const paxos::Tick now = monotonic_now();
    core_->tick(now, wall_now());
    told_time_at_ = Clock::now();
    time_at_zero_.store(core_->time() - static_cast<statemachine::DurationMs>(now - paxos::Tick{}),
                        std::memory_order_relaxed);
}

statemachine::TimeMs Node::Impl::time() const {
    return time_at_zero_.load(std::memory_order_relaxed) +
           static_cast<statemachine::DurationMs>(monotonic_now() - paxos::Tick{});
}

statemachine::FormatLevel Node::Impl::wanted_level() const {
    return std::max(core_ ? core_->mark_wanted() : disk_.marked(), disk_.state_marked_at_first());
}

void Node::Impl::tend_mark() {
    const auto wanted = wanted_level();
    // Marks and commits share one writer. A mark goes first, but one that finds no room must leave
    // it to the commits that make room.
    if (wanted > disk_.marked() && Clock::now() >= mark_at_ && disk_.state_is_idle() &&
        !cannot_write()) {
        mark_at_ = Clock::now() + std::chrono::seconds(1);
        disk_.mark(wanted);
    }
    core_->on_marked(disk_.marked());
}

void Node::Impl::follow_level() {
    if (level() == globals().level) return;
    level_.store(globals().level, std::memory_order_relaxed);
    peers_->set_level(globals().level);
    log::write(log::format_level_raised, {{"format_level", globals().level}});
}

// When the process was stopped, what a client asked meanwhile may be taken in before the next tick.
// His time begins now, not before the pause, or it would be over with that tick.
void Node::Impl::tell_time_after_a_pause() {
    const bool late = Clock::now() - told_time_at_ > 10 * tick_interval;
    if (core_ && !stopping_ && late) tell_time();
}

// A turn ends when everything that is ready has been taken in: proposals share a commit, reads
// share a round, messages share a frame.
void Node::Impl::schedule_turn() {
    if (turn_scheduled_) return;
    turn_scheduled_ = true;
    boost::asio::post(io_, [this] {
        turn_scheduled_ = false;
        turn();
    });
}

void Node::Impl::turn() {
    if (!core_) return;
    tell_room();
    if (auto early = core_->hand_on()) {
        send(early->at_once);
        peers_->flush();
        disk_.append(std::move(early->records), std::move(early->once_durable));
    }
    core::Turn turn = core_->end_turn();
    disk_.right_of_way().claim(turn.long_command_follows);
    if (turn.diverged) end_diverged(*turn.diverged);
    if (!turn.undecodable.empty()) end_undecodable(turn.undecodable);
    if (turn.retired) retire("a quorum of the remaining members has all of its data");
    follow_level();
    follow_members();
    applied_.store(core_->machine().applied(), std::memory_order_relaxed);
    leader_.store(core_->leader().number, std::memory_order_relaxed);
    note_history();
    if (turn.schemas_changed) note_schemas(core_->machine());
    note_access(core_->machine());

    if (!turn.roles.empty()) core_->report_soon();
    for (const auto& role : turn.roles) {
        peers_->on_leader(role.ballot);
        log::write(log::role, {{"role", logged_name(role.role)},
                               {"leader", role.leader.number},
                               {"ballot", role.ballot.number()}});
    }
    for (const auto& [slot, fate] : turn.named) {
        log::write(log::slot_skipped, {{"slot", slot.number}, {"fate", logged_name(fate)}});
    }
    for (const auto& event : turn.forced) {
        const auto& lock = std::get<statemachine::LockEvent>(event.body);
        const bool broken = lock.change == statemachine::LockEvent::Change::broken;
        log::write(broken ? log::lock_broken : log::lock_delay_ended,
                   {{"lock", lock.lock},
                    {"session", api::session_id(lock.session)},
                    {"token", lock.token},
                    {"revision", event.revision},
                    {"author", lock.author},
                    {"reason", lock.comment}});
    }
    if (!lacks_state()) diary_.note_members(globals().epochs.back());
    for (const auto& lock : turn.lapsed) diary_.note_lapse(lock, Clock::now());
    // The others have the longer way to an answer: what they wait for leaves first.
    send(turn.at_once);
    for (const auto& wanted : turn.log_reads) {
        auto answer = disk_.read(wanted);
        // Of what the durable state holds, either the log or a snapshot can tell.
        if (answer.values.empty()) state_wanted_ = std::max(state_wanted_, wanted.from.number);
        peers_->send(wanted.to, paxos::Message(std::move(answer)));
    }
    if (turn.has_more) peers_->await_all();
    peers_->flush();
    disk_.append(std::move(turn.records), std::move(turn.once_durable));
    clients_.publish(std::move(turn.changes));
    if (!clients_.deliver(std::move(turn.answers), core_->machine(), tick_interval) ||
        turn.has_more) {
        schedule_turn();
    }
    if (core_->has_left() && !std::exchange(has_left_, true)) clients_.cut_watchers();
    for (const auto& [from, ask] : turn.snapshot_asks) {
        source_.on_ask(from, ask, monotonic_now());
    }
    // What they wait for is in the snapshot, and will not be executed here.
    if (turn.snapshot && leaving_) clients_.fail(core::Failure::Kind::shutting_down);
    if (turn.snapshot && !leaving_ && may_take(*turn.snapshot)) {
        return begin_anew_from(std::move(*turn.snapshot));
    }
    if (core_->dirty_bytes() >= disk_.room().for_a_commit() / 2 ||
        core_->dirty_weight() >= memory_.policy().for_unwritten() / 2) {
        hand_state_over(true);
    }
}

void Node::Impl::note_schemas(const statemachine::Machine& machine) {
    auto all = machine.schemas();
    using All = const std::vector<statemachine::Ptr<statemachine::Schema>>;
    core::Gateway::Schemas fresh = all.empty() ? nullptr : std::make_shared<All>(std::move(all));
    const std::lock_guard lock(schemas_mutex_);
    schemas_.swap(fresh);  // The old ones are freed outside the lock.
}

core::Gateway::Schemas Node::Impl::schemas() const {
    const std::lock_guard lock(schemas_mutex_);
    return schemas_;
}

// It is the same for ever once it is there.
void Node::Impl::note_history() {
    const auto founded_at = globals().founded_at;
    if (founded_at == 0 || history_id() != 0) return;
    state_wanted_ = globals().applied;  // So the directory tells of which founding it is.
    const auto hash = hash64(identity_.cluster_id, static_cast<std::uint64_t>(founded_at));
    history_id_.store(static_cast<core::HistoryId>(hash >> 32U) | 1U, std::memory_order_relaxed);
}

void Node::Impl::release(std::vector<core::Outgoing> messages) {
    if (!core_) return;  // They were of a core that has ended.
    for (auto& outgoing : messages) {
        if (outgoing.to.number == identity_.member) {
            haste_.on_message(outgoing.to, outgoing.message);
            core_->receive(outgoing.to, std::move(outgoing.message));
            schedule_turn();
        } else {
            peers_->send(outgoing.to, outgoing.message);
        }
    }
    peers_->flush();
}

void Node::Impl::hand_state_over(bool now) {
    if (!disk_.state_is_idle()) return;
    const bool mends = disk_.state().wants_all_rows(growth_to_commit());
    if (core_->machine().applied() == disk_.durable_applied() && !mends) return;
    const StateRhythm::Unwritten unwritten{.from = disk_.durable_applied(),
                                           .to = globals().applied,
                                           .rows = core_->dirty_rows(),
                                           .weight = core_->dirty_weight(),
                                           .room_is_tight = room_is_tight()};
    const bool is_wanted = now || mends || state_wanted_ > unwritten.from;
    if (!rhythm_.is_due(unwritten, Clock::now()) && !is_wanted) return;
    rhythm_.on_written(Clock::now());
    bound_snapshots();
    growth_committing_ = growth_to_commit();
    weight_committing_ = unwritten.weight;
    // Only a writer that has fallen behind is worth the pause in which all rows are collected.
    const bool spares_a_merge = unwritten.weight >= StateRhythm::weight_max &&
                                volume_ == VolumeIs::roomy &&
                                disk_.state().prefers_all_rows(unwritten.rows, growth_committing_);
    const bool is_whole = mends || spares_a_merge;
    disk_.commit_state(is_whole ? core_->take_whole_state() : core_->take_state_batch());
}

// Not in LMDB: no commit can be made during the whole move to files.
bool Node::Impl::writer_may_rest() {
    if (!disk_.state().is_in_files() || disk_.state().damage()) return false;
    const bool is_awaited =
        state_wanted_ > disk_.durable_applied() || wanted_level() > disk_.marked() || leaving_;
    const bool needs_room = room_is_tight() || disk_.log().is_crowded() || lacks_room() ||
                            core_->dirty_bytes() >= disk_.room().for_a_commit() / 4 ||
                            core_->dirty_weight() >= memory_.policy().for_unwritten() / 4 ||
                            needs_state_size();
    return rhythm_.allows_rests({.applied = globals().applied,
                                 .weight = unwritten_weight(),
                                 .is_a_commit = disk_.state_bytes_coming() > 0,
                                 .is_owed = core_->owes_a_commit(),
                                 .is_urgent = is_awaited || needs_room || holds_a_snapshot()},
                                Clock::now());
}

// ---- The doors, on the core thread --------------------------------------------------------------

void Node::Impl::submit(core::Submission&& submission,
                        std::function<void(core::SubmitResult)> done) {
    if (holds_requests(submission.timeout)) {
        const auto timeout = submission.timeout;
        return lobby_.hold(timeout, [this, submission = std::move(submission),
                                     done = std::move(done)](auto left) mutable {
            if (!left) return done(core::Failure{unavailable()});
            submission.timeout = *left;
            submit(std::move(submission), std::move(done));
        });
    }
    if (!core_ || cannot_write() || is_left_behind()) return done(core::Failure{unavailable()});
    const std::uint64_t ticket = clients_.await(std::move(done));
    core_->submit(ticket, std::move(submission));
}

void Node::Impl::read(const core::ReadOptions& options, core::Query query) {
    // Only a read that is content with any state is served from one that is empty or stands still.
    const bool takes_any =
        options.stale && options.min_revision <= globals().applied && !options.watches;
    if (takes_any && lacks_state()) return query(nullptr, core::Failure{unavailable()});
    if (holds_requests(options.timeout) && !takes_any) {
        return lobby_.hold(options.timeout,
                           [this, later = options, query = std::move(query)](auto left) mutable {
                               if (!left) return query(nullptr, core::Failure{unavailable()});
                               later.timeout = *left;
                               read(later, std::move(query));
                           });
    }
    if (!core_ || (options.stale && lacks_state()) || (is_left_behind() && !takes_any))
        return query(nullptr, core::Failure{unavailable()});
    core_->read(clients_.await_read(options, std::move(query), takes_any), options);
}

void Node::Impl::keep_alive(statemachine::SessionId session, statemachine::Caller caller,
                            std::chrono::milliseconds timeout,
                            std::function<void(core::KeepAliveResult)> done) {
    if (!core_) return done(core::Failure{unavailable()});
    const std::uint64_t ticket = clients_.await(std::move(done));
    core_->keep_alive(ticket, session, static_cast<std::uint64_t>(timeout.count()),
                      std::move(caller));
}

void Node::Impl::leases(std::vector<statemachine::SessionId> sessions,
                        std::chrono::milliseconds patience,
                        std::function<void(core::Leases)> done) {
    if (!core_) return done({});
    const std::uint64_t ticket = clients_.await(std::move(done));
    core_->leases(ticket, std::move(sessions), static_cast<std::uint64_t>(patience.count()));
}

void Node::Impl::hand_over(core::HandOverWish wish, std::chrono::milliseconds timeout,
                           std::function<void(core::HandOverResult)> done) {
    if (!core_) return done(core::Failure{unavailable()});
    const std::uint64_t ticket = clients_.await(std::move(done));
    core_->hand_over(ticket, wish, static_cast<std::uint64_t>(timeout.count()));
}

void Node::Impl::begin_rise() {
    if (core_) core_->begin_rise();
}

core::Failure::Kind Node::Impl::unavailable() const {
    if (leaving_) return core::Failure::Kind::shutting_down;
    return cannot_write() || is_left_behind() ? core::Failure::Kind::overloaded
                                              : core::Failure::Kind::no_leader;
}

// A founding or an installation that takes longer than a moment sends clients on at once.
// A request that has the time waits for a new cluster's rise: a change of members would prevent it.
bool Node::Impl::holds_requests(std::chrono::milliseconds timeout) const {
    const bool has_time = timeout > std::chrono::milliseconds(2 * core::FormatUpgrade::awaited_ms);
    if (has_time && awaits_first_rise()) return true;
    return is_beginning() && (core_ || Clock::now() - began_at_ < std::chrono::seconds(1));
}

std::string Node::Impl::why_beginning() const {
    if (installing_) return "installing a snapshot";
    if (core_) return "waiting for its first snapshot";
    return founding_ ? "waiting for all initial members to agree on the first revision"
                     : "waiting to connect to all initial members";
}

core::Status Node::Impl::status() const {
    core::Status status;
    if (core_) {
        status = core_->status();
        if (is_beginning() && std::exchange(status.ready, false)) {
            status.not_ready_reason = why_beginning();
        } else if (awaits_first_rise() && std::exchange(status.ready, false)) {
            status.not_ready_reason = "waiting for the new cluster to reach its format level";
        }
    } else {
        status.member_id = identity_.member;
        status.role = "follower";
        status.alpha = identity_.alpha;
        status.version = options_.version;
        status.boot = boot_;
        status.not_ready_reason = leaving_ ? "shutting down" : why_beginning();
        if (installing_) status.alarms.push_back(make_alarm(AlarmCode::snapshot_installing));
        status.is_founding = !installing_ && !leaving_ && identity_.contacts.empty();
        status.epochs = machine_->globals().epochs;
        status.format_level = globals().level;
        for (const auto& member : status.epochs.back().members) {
            status.members.push_back(
                {.member = member, .needs_snapshot = installing_ && member.id == identity_.member});
        }
    }
    status.name = identity_.name;
    status.cluster_id = identity_.cluster_id;
    status.initial_cluster = identity_.initial_cluster;
    status.durable_applied = disk_.durable_applied();
    status.log_bytes = disk_.log().bytes_used();
    status.log_bytes_max = disk_.log().map_bytes();
    status.log_oldest = disk_.log().oldest().number;
    status.state_bytes = disk_.state_bytes();
    status.state_bytes_max = disk_.state().map_bytes();
    status.marked = disk_.marked();
    status.wanted_level = wanted_level();
    status.is_stopping = leaving_;
    status.lacks_state = lacks_state();
    // Whoever said farewell has heard more than this member.
    const auto* removal = core::find_removed(globals(), identity_.member);
    if (retired_ && removal != nullptr)
        status.settled = std::max(status.settled, removal->first_slot - 1);
    status.removed = globals().removed;
    status.next_member = globals().next_member;
    status.claimable_from = globals().claimable_from;
    for (core::MemberView& view : status.members) {
        view.is_connected =
            view.member.id == identity_.member || peers_->connected({view.member.id});
        view.has_dialled = peers_->has_dialled({view.member.id});
        // It cannot have come any further than it said.
        if (!view.is_connected && view.applied)
            view.lag = status.applied - std::min(status.applied, *view.applied);
    }
    add_addresses_to(status);
    add_room_to(status);
    add_access_to(status);
    if (is_draining_ && std::exchange(status.ready, false))
        status.not_ready_reason = "shutting down soon";
    conditions_.add_to(status, Clock::now());
    status.messages_dropped = peers_->dropped() + messages_refused_;
    status.commits = disk_.commits();
    status.snapshots_sent = source_.snapshots_sent();
    status.snapshot_bytes_sent = source_.bytes_sent();
    status.snapshots_installed = installed_;
    status.snapshots_refused = refused_ + (core_ ? core_->snapshot_sink().reached().refused : 0);
    status.snapshot_bytes_received = received_bytes_ + (core_ ? core_->snapshot_sink().bytes() : 0);
    return status;
}

// ---- The doors, from any thread -----------------------------------------------------------------

Node::Node(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Node::~Node() { stop(); }

void Node::start() { impl_->start(impl_->peer_port); }
std::uint16_t Node::peer_port() const { return impl_->peer_port; }
bool Node::waits_for_founders() const { return impl_->waits_for_founders(); }
void Node::hand_over(std::chrono::milliseconds patience) { impl_->hand_over(patience); }
void Node::announce_stop() {
    impl_->enter([this] { impl_->announce_stop(); });
}
void Node::stop() { impl_->stop(); }

void Node::submit(core::Submission submission, std::function<void(core::SubmitResult)> done) {
    impl_->enter([this, submission = std::move(submission), done = std::move(done)]() mutable {
        impl_->submit(std::move(submission), std::move(done));
    });
}

void Node::submit_all(std::vector<Submit> submits) {
    impl_->enter([this, submits = std::move(submits)]() mutable {
        for (Submit& each : submits)
            impl_->submit(std::move(each.submission), std::move(each.done));
    });
}

void Node::read(core::ReadOptions options, core::Query query) {
    impl_->enter([this, options, query = std::move(query)]() mutable {
        impl_->read(options, std::move(query));
    });
}

void Node::read_all(std::vector<Read> reads) {
    impl_->enter([this, reads = std::move(reads)]() mutable {
        for (Read& each : reads) impl_->read(each.options, std::move(each.query));
    });
}

void Node::keep_alive(statemachine::SessionId session, statemachine::Caller caller,
                      std::chrono::milliseconds timeout,
                      std::function<void(core::KeepAliveResult)> done) {
    impl_->enter(
        [this, session, caller = std::move(caller), timeout, done = std::move(done)]() mutable {
            impl_->keep_alive(session, std::move(caller), timeout, std::move(done));
        });
}

void Node::leases(std::vector<statemachine::SessionId> sessions, std::chrono::milliseconds patience,
                  std::function<void(core::Leases)> done) {
    impl_->enter(
        [this, sessions = std::move(sessions), patience, done = std::move(done)]() mutable {
            impl_->leases(std::move(sessions), patience, std::move(done));
        });
}

void Node::hand_over(core::HandOverWish wish, std::chrono::milliseconds timeout,
                     std::function<void(core::HandOverResult)> done) {
    impl_->enter([this, wish, timeout, done = std::move(done)]() mutable {
        impl_->hand_over(wish, timeout, std::move(done));
    });
}

void Node::backup(statemachine::Revision least, std::chrono::milliseconds timeout,
                  std::function<void(core::BackupResult)> done) {
    impl_->enter([this, least, timeout, done = std::move(done)]() mutable {
        impl_->backup(least, timeout, std::move(done));
    });
}

void Node::begin_rise() {
    impl_->enter([this] { impl_->begin_rise(); });
}

void Node::status(std::function<void(core::Status)> done) {
    impl_->enter([this, done = std::move(done)] { done(impl_->status()); });
}

std::shared_ptr<void> Node::subscribe(std::function<void(Changes)> sink) {
    auto shared = std::make_shared<Clients::Sink>(std::move(sink));
    impl_->enter([this, weak = std::weak_ptr(shared)] { impl_->subscribe(weak); });
    return shared;
}

core::Gateway::Schemas Node::schemas() const { return impl_->schemas(); }
statemachine::Ptr<statemachine::AccessBook> Node::access() const { return impl_->access(); }
std::uint64_t Node::applied() const { return impl_->applied(); }
statemachine::FormatLevel Node::level() const { return impl_->level(); }
statemachine::TimeMs Node::time() const { return impl_->time(); }
std::uint16_t Node::leader() const { return impl_->leader(); }
core::HistoryId Node::history_id() const { return impl_->history_id(); }

}  // namespace gavel::daemon
