// Node: how it begins, begins anew from the state of another member, and ends.

#include <algorithm>
#include <boost/asio/post.hpp>
#include <cstdlib>
#include <future>
#include <tuple>

#include "base/thread_name.h"
#include "core/membership/roster.h"
#include "daemon/startup/bootstrap.h"
#include "daemon/logging/log.h"
#include "daemon/node/clock.h"
#include "daemon/node/log_replay.h"
#include "daemon/node/machine_loading.h"
#include "daemon/node/node_impl.h"
#include "daemon/undecodable.h"
#include "persistence/failure.h"
#include "proto/codec.h"

namespace gavel::daemon {
namespace {

// Each try fetches the whole state, so the tries become rarer.
constexpr std::chrono::seconds room_awaited_first{10};
constexpr std::chrono::seconds room_awaited_max{160};

statemachine::Machine blank_machine(const Node::Options& options,
                                    const persistence::Identity& identity) {
    return {options.state_limits, identity.alpha, options.initial_members};
}

}  // namespace

// ---- Beginning ----------------------------------------------------------------------------------

Result<std::unique_ptr<Node>, persistence::StorageError> Node::open(Options options,
                                                                    persistence::LogStore log,
                                                                    persistence::StateStore state) {
    // Protobuf sets itself up at its first use. Two threads at once would alarm the thread
    // sanitizer, which does not see into that library.
    std::ignore = proto::decode_globals({});
    MemoryMonitor::prepare_process();
    statemachine::Machine machine = blank_machine(options, log.identity());
    auto error = load_machine(state, machine);
    if (error && !error->is_final && state.go_back(log.oldest().number, log.last().number)) {
        // Without the remedy, which is not needed.
        log::write(log::state_rolled_back,
                   {{"reason", error->what.substr(0, error->what.find_first_of(":;"))}});
        machine = blank_machine(options, log.identity());
        error = load_machine(state, machine);
    }
    if (error) return *error;
    // A state is written only behind the entries that led to it.
    if (machine.applied() > std::max(log.last().number, state.replaced())) {
        return persistence::StorageError{
            .what = "the state is at slot " + std::to_string(machine.applied()) +
                    ", but the log ends earlier, so the log is an outdated copy; remove this "
                    "member and rejoin it with an empty data directory",
            .is_final = true};
    }
    state.release_pages();
    core::Replayed replayed = replay_log(log, machine, options.skipped_slots);
    auto durable = log.recover({machine.applied()}, {state.replaced()});
    if (!durable) return durable.error();
    if (const auto tell = std::exchange(options.on_recovered, {})) tell();

    auto impl =
        std::make_unique<Impl>(std::move(options), std::move(log), std::move(state),
                               std::move(machine), std::move(*durable), std::move(replayed));
    impl->note_first_state();
    auto port = impl->listen();
    if (!port) return persistence::StorageError{port.error().what};
    impl->peer_port = *port;
    return std::unique_ptr<Node>(new Node(std::move(impl)));
}

Node::Impl::Impl(Options options, persistence::LogStore log, persistence::StateStore state,
                 statemachine::Machine machine, paxos::Durable durable, core::Replayed replayed)
    : options_(std::move(options)),
      boot_(log.boot()),
      identity_(log.identity()),
      kept_addresses_(log.addresses()),
      book_(identity_, options_.given, kept_addresses_),
      machine_(std::move(machine)),
      durable_(std::move(durable)),
      replayed_(std::move(replayed)),
      clients_({.post =
                    [this](Clients::Call call) {
                        boost::asio::post(io_, [this, call = std::move(call)] {
                            tell_time_after_a_pause();
                            call();
                        });
                    },
                .on_entered = [this] { schedule_turn(); }}),
      disk_(std::move(log), std::move(state), machine_->applied() - replayed_.slots,
            [this](std::function<void()> job) { boost::asio::post(io_, std::move(job)); }),
      source_({.open = [this] { return disk_.snapshot(); },
               .run =
                   [this](std::function<void()> job, std::function<void()> done) {
                       disk_.run_aside(std::move(job), std::move(done));
                   },
               .send =
                   [this](paxos::MemberId to, proto::SnapshotChunk chunk) {
                       const bool queued = peers_->send(to, std::move(chunk));
                       peers_->flush();
                       return queued;
                   }}),
      others_(disk_.log().acquaintances(), std::bind_front(&Impl::note_other, this)),
      timer_(io_) {
    undecodable_ = undecodable_in(durable_);
    disk_.released = [this](std::vector<core::Outgoing> messages) { release(std::move(messages)); };
    disk_.committed = [this](std::chrono::milliseconds took) {
        if (core_) core_->on_log_commit(static_cast<std::uint64_t>(took.count()));
    };
    options_.client_address =
        without_wildcard(options_.client_address, book_.own(), options_.host_name);
    applied_ = machine_->applied();
    level_ = globals().level;
    note_history();
    if (!replayed_.disk_lacks_founding) state_wanted_ = 0;
    make_peers();
}

void Node::Impl::start(std::uint16_t port) {
    peer_port = port;
    if (const auto first = parse_address(identity_.peer_address); first && *first != book_.own()) {
        log::write(log::own_address_changed,
                   {{"from", identity_.peer_address}, {"to", to_string(book_.own())}});
    }
    peers_->start();
    if (may_vote()) {
        begin();
    } else {
        log::write(log::bootstrap_waiting);
    }
    tick();
    thread_ = std::thread([this] {
        name_thread("gaveld-core");
        io_.run();
    });
}

// A founder that never took part in anything first has to know where the cluster begins.
void Node::Impl::begin() {
    const bool took_part = machine_->applied() != 0 || durable_.promised || durable_.attempted ||
                           !durable_.log.empty();
    if (took_part || !identity_.contacts.empty()) return make_core();
    began_at_ = Clock::now();
    founding_.emplace(paxos::MemberId{identity_.member}, options_.initial_members.size(),
                      options_.begins_by_clock ? core::base_at(wall_now(), random_number()) : 0);
    go_on_founding();
}

void Node::Impl::go_on_founding() {
    constexpr std::chrono::milliseconds wish_interval{50};
    if (!founding_ || leaving_) return;
    const auto base = founding_->base();
    if (!base && Clock::now() - wished_at_ < wish_interval) return;
    wished_at_ = Clock::now();
    if (base.value_or(0) != 0) {
        machine_ = core::begun_at(*machine_, *base);
        auto durable = disk_.found(globals());
        if (!durable) persistence::end_process("gaveld: " + durable.error().what + ".\n");
        durable_ = std::move(*durable);
    }
    const auto word = base ? core::decided_base(globals()) : founding_->wish();
    for (const auto& founder : options_.initial_members) {
        if (founder.id != identity_.member) tell_founder({founder.id}, word);
    }
    if (!base) return;
    founding_.reset();
    make_core();
    schedule_turn();
}

void Node::Impl::on_bootstrap_base(paxos::MemberId from, const proto::BootstrapBase& message) {
    if (founding_) {
        founding_->on_base(from, message);
        go_on_founding();
    } else if (core_ && !message.is_decided) {
        tell_founder(from, core::decided_base(globals()));
    }
}

void Node::Impl::check_bootstrap_against(const proto::MemberReport& report) {
    // The others have begun at slot 1 after all, with an older program. They must not take this
    // empty state for a later one.
    if (globals().leader_start == 0 && report.applied > 0 &&
        report.applied < globals().versions_floor) {
        end_diverged({globals().applied});
    }
    if (!founding_) return;
    founding_->on_report(report);
    go_on_founding();
}

void Node::Impl::tell_founder(paxos::MemberId to, proto::BootstrapBase message) {
    message.client_address = options_.client_address;
    message.version = hello().version;
    peers_->send(to, std::move(message));
    peers_->flush();
}

void Node::Impl::make_core() {
    core::Core::Config config{.self = {identity_.member},
                              .boot = boot_,
                              .incarnation = identity_.incarnation,
                              .seed = random_number(),
                              .protocol = options_.protocol,
                              .client_address = options_.client_address,
                              .version = options_.version,
                              .marked = disk_.marked(),
                              .rises_if_new = !options_.begins_by_clock || globals().applied != 0,
                              .limits = options_.limits,
                              .skipped = options_.skipped_slots};
    disk_.allow_waiting(true);  // Not before: a founder writes on this thread.
    note_schemas(*machine_);
    note_access(*machine_);
    core_.emplace(std::move(config), std::move(*machine_), durable_, monotonic_now(), wall_now(),
                  std::exchange(replayed_, {}));
    core_->on_log_cut(disk_.log().oldest());
    inherited_ = {globals().applied, core_->dirty_weight()};
    machine_.reset();
    durable_ = {};
    for (const auto& [member, known] : others_.known()) {
        // Of one that it was only told of it does not know whether it lives.
        if (known.boot == 0) {
            was_told_directories_ = true;
        } else {
            core_->met({member}, known.incarnation);
        }
    }
}

// ---- From the state of another member -----------------------------------------------------------

// A newcomer that joined through an older member cannot tell who is of another founding. It takes
// only a state that knows all members it was told of, and no other directory under its own number.
bool Node::Impl::may_take(const statemachine::Machine& snapshot) const {
    const auto contacts = core::parse_contacts(identity_.contacts);
    if (was_told_directories_ || globals().applied != 0 || !contacts || contacts->empty())
        return true;
    const auto pinned = core::recorded_incarnation(snapshot.globals(), identity_.member);
    return contacts->rbegin()->first.number < snapshot.globals().next_member &&
           (pinned == 0 || pinned == identity_.incarnation);
}

// As if the process ended here and started again from that state; a crash before it is durable
// leaves the old one. The others see a new boot, so nothing that was said to the old core
// reaches the new one.
void Node::Impl::begin_anew_from(statemachine::Machine snapshot) {
    log::write(log::snapshot_installing,
               {{"slot", snapshot.applied()}, {"instead_of", core_->machine().applied()}});
    if (!misses_a_snapshot()) slot_without_room_ = 0;
    room_awaited_ = slot_without_room_ != 0 ? std::min(2 * room_awaited_, room_awaited_max)
                                            : room_awaited_first;
    installing_ = true;
    began_at_ = Clock::now();
    received_bytes_ += core_->snapshot_sink().bytes();
    refused_ += core_->snapshot_sink().reached().refused;
    clients_.fail(core::Failure::Kind::no_leader);
    source_.close();
    end_backups();  // The new state needs the room that they hold.
    core_.reset();
    machine_ = std::move(snapshot);
    leader_.store(0, std::memory_order_relaxed);
    clients_.cut_watchers();
    once_disk_is_idle([this] {
        if (stopping_) return;
        disk_.install(
            *machine_, room_awaited_, [this] { return blank_machine(options_, identity_); },
            [this](Disk::Fresh fresh) { begin_anew(std::move(fresh)); });
    });
}

void Node::Impl::begin_anew(Disk::Fresh fresh) {
    installing_ = false;
    if (!fresh.own_state) ++installed_;
    if (stopping_) return;
    const auto end = [](const std::string& reason) {
        persistence::end_soon();
        log::write(log::snapshot_install_failed, {{"reason", reason}});
        log::stop();
        std::_Exit(persistence::storage_exit_code);
    };
    if (!fresh.durable) end(fresh.durable.error().what);
    boot_ = fresh.boot;
    durable_ = std::move(*fresh.durable);
    undecodable_ = undecodable_in(durable_);
    if (fresh.own_state) {
        log::write(log::snapshot_no_space, {{"slot", machine_->applied()},
                                            {"own_slot", fresh.own_state->applied()},
                                            {"boot", boot_}});
        slot_without_room_ = machine_->applied();
        machine_ = std::move(fresh.own_state);
    } else {
        log::write(log::snapshot_installed, {{"slot", machine_->applied()}, {"boot", boot_}});
        slot_without_room_ = 0;
    }

    peers_->begin_anew(hello(), addresses());
    followed_epochs_ = {};
    if (leaving_) return;
    make_core();
    schedule_turn();
}

void Node::Impl::once_disk_is_idle(std::function<void()> then) {
    if (disk_.idle()) return then();
    if (stopping_ && retired_ && disk_.waits_for_room()) return then();
    auto timer = std::make_shared<boost::asio::steady_timer>(io_, std::chrono::milliseconds(1));
    timer->async_wait(
        [this, timer, then = std::move(then)](const boost::system::error_code&) mutable {
            once_disk_is_idle(std::move(then));
        });
}

// ---- The end ------------------------------------------------------------------------------------

// The others hear of it at once: none of them may be restarted now.
void Node::Impl::announce_stop() {
    is_draining_ = true;
    tell_condition(status());
}

void Node::Impl::hand_over(std::chrono::milliseconds patience) {
    auto done = std::make_shared<std::promise<void>>();
    auto handed = done->get_future();
    boost::asio::post(io_, [this, done, patience] {
        leaving_ = true;
        if (core_) {
            core_->begin_shutdown();
            tell_condition(status());  // So that nobody picks it as the next leader.
            turn();
        }
        wait_until_followed(done, Clock::now() + patience);
    });
    handed.wait_for(patience + std::chrono::seconds(1));
}

void Node::Impl::wait_until_followed(const std::shared_ptr<std::promise<void>>& done,
                                     Clock::time_point deadline) {
    const bool leads = core_ && core_->replica().role() == paxos::Role::leader;
    const bool alone = std::ranges::none_of(globals().epochs.back().members, [&](const auto& one) {
        return one.id != identity_.member && one.role == statemachine::Role::voter;
    });
    if (!leads || alone || Clock::now() >= deadline) {
        done->set_value();
        return;
    }
    auto timer = std::make_shared<boost::asio::steady_timer>(io_, tick_interval);
    timer->async_wait([this, done, deadline, timer](const boost::system::error_code&) {
        wait_until_followed(done, deadline);
    });
}

void Node::Impl::stop() {
    // What a removed member cannot write is no failure. Its writers wait until the process ends,
    // or until the destructor calls once more.
    if (!retired_ || !thread_.joinable()) disk_.allow_waiting(false);
    if (!thread_.joinable()) return;
    boost::asio::post(io_, [this] { finish(); });
    thread_.join();
}

void Node::Impl::finish() {
    leaving_ = true;
    stopping_ = true;
    timer_.cancel();
    disk_.stop_keeping();
    // What others go on sending would keep the disk busy for ever.
    peers_->stop();
    if (core_) turn();
    const std::uint64_t committing = disk_.state_bytes_coming() > 0 ? weight_committing_ : 0;
    const bool lacks_much =
        core_ && StateRhythm::is_too_much_for_a_stop(globals().applied - disk_.durable_applied(),
                                                     committing + core_->dirty_weight());
    if (lacks_much && !cannot_write() && disk_.leave_state_behind(core_->replica().chosen_prefix()))
        return once_disk_is_idle([this] { end_loop(); });
    // Twice: an earlier part of the state may be on its way to the disk.
    once_disk_is_idle([this] {
        if (core_) hand_state_over(true);
        once_disk_is_idle([this] { end_loop(); });
    });
}

// A crash would lose them, too. So they may find no room.
void Node::Impl::keep_last_notes() {
    // A move may follow, and what was heard last is what it needs.
    if (!cannot_write() && book_.text() != kept_addresses_)
        disk_.log().try_to_keep_addresses(book_.text());
    // A start that was written and not admitted may be a copy's.
    for (const auto& [member, start] : guests_.starts()) {
        const auto known = others_.known().find(member);
        if (known != others_.known().end() && known->second.incarnation == start.incarnation)
            disk_.log().note(member, known->second);
    }
    others_.note_writes(
        [this](std::uint16_t member, const auto& known) { disk_.log().note(member, known); });
    disk_.log().try_to_keep_notes();
}

void Node::Impl::end_loop() {
    if (const auto damage = disk_.state().damage())
        log::write(log::state_left_corrupt, {{"reason", *damage + " is corrupt"}});
    if (disk_.idle()) keep_last_notes();
    close_backups();
    lobby_.call_up(true);
    clients_.fail(core::Failure::Kind::shutting_down);
    io_.stop();
}

// Nobody needs it any more. It ends for good, and a later start says why it does not serve.
void Node::Impl::retire(const std::string& reason) {
    if (leaving_ || retired_.exchange(true)) return;
    log::write(log::removed_from_cluster, {{"member", identity_.member}, {"reason", reason}});
    const paxos::Slot at{globals().applied};
    disk_.write_note([at](persistence::LogStore& log) { return log.try_to_retire(at); },
                     [this](bool found_room) {
                         // Without the mark, the others tell its next start.
                         if (!found_room) log::write(log::removal_not_recorded);
                         if (options_.on_removed && !leaving_) options_.on_removed();
                     });
}

// A state that is not that of the others is not served from, now or later.
void Node::Impl::end_diverged(paxos::Slot slot) {
    log::write(log::state_diverged, {{"slot", slot.number}});
    disk_.log().condemn(slot);  // Behind the line, for the disk may stall.
    persistence::end_soon();    // Though the line may find no reader.
    log::stop();
    std::_Exit(persistence::storage_exit_code);
}

// The others end there, too: the directory is as good as theirs. What was accepted behind it is
// chosen next: were it not named now, each such slot would take one more start of every member.
void Node::Impl::end_undecodable(std::set<paxos::Slot> slots) {
    persistence::end_soon(undecodable_exit_code);
    for (auto at = undecodable_.upper_bound(*slots.rbegin()); at != undecodable_.end(); ++at) {
        if (!options_.skipped_slots.contains(*at)) slots.insert(*at);
    }
    log::write(log::command_undecodable,
               {{"detail", explain_undecodable(slots, options_.skipped_slots) +
                               " to the options of every member (docs/recovery.md)"},
                {"slots", to_string(slots)}});
    log::stop();
    std::_Exit(undecodable_exit_code);
}

// Neither is a memory relied upon that is older than what others were told.
void Node::Impl::end_set_back(const proto::Farewell& farewell) {
    log::write(log::data_directory_stale, {{"member", identity_.member},
                                           {"told_by", farewell.hello.member},
                                           {"reason", farewell.reason}});
    disk_.log().quarantine();
    persistence::end_soon();
    log::stop();
    std::_Exit(persistence::storage_exit_code);
}

}  // namespace gavel::daemon
