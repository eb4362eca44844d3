#include "daemon/node/local_member.h"

#include <algorithm>
#include <future>
#include <memory>
#include <string>
#include <utility>

#include "core/membership/bootstrap.h"
#include "core/membership/roster.h"
#include "daemon/logging/log.h"
#include "daemon/node/clock.h"
#include "daemon/node/job_queue.h"
#include "daemon/startup/bootstrap.h"
#include "daemon/undecodable.h"
#include "persistence/failure.h"

namespace gavel::daemon {
namespace {

using core::Replay;

constexpr std::size_t slice_bytes = 256U << 10U;
constexpr std::size_t slices_mapped_max = 64;

template <class Job>
auto run_on(Writer& thread, Job job) {
    auto task = std::make_shared<std::packaged_task<decltype(job())()>>(std::move(job));
    auto result = task->get_future();
    thread.start([task] { (*task)(); });
    return result;
}

Replay::Entries read_slice(const persistence::LogStore& log, paxos::Slot from,
                           const std::set<paxos::Slot>& skipped) {
    auto values = log.read_to_replay(from, slice_bytes);
    const auto end = skipped.lower_bound(from);
    if (end != skipped.end() && *end - from < values.size()) values.resize(*end - from);
    return Replay::decode(values, statemachine::newest_level);
}

statemachine::Machine blank_machine_of(const NodeOptions& options,
                                       const persistence::Identity& identity) {
    return {options.state_limits, identity.alpha, options.initial_members};
}

}  // namespace

core::Replayed replay_log(const persistence::LogStore& log, statemachine::Machine& machine,
                          const std::set<paxos::Slot>& skipped) {
    Replay::Entries entries = read_slice(log, machine.slot().next(), skipped);
    if (entries.empty()) return {};

    Replay replay;
    Writer reader("gaveld-load");
    Writer marker("gaveld-load");
    std::future<void> marked;
    const auto mark_in_background = [&](Replay::Rows rows) {
        if (marked.valid()) marked.get();
        marked = run_on(marker, [&replay, rows = std::move(rows)]() mutable {
            replay.mark_dirty(std::move(rows));
        });
    };
    for (std::size_t slice = 1; !entries.empty(); ++slice) {
        if (slice % slices_mapped_max == 0) log.release_pages();
        const paxos::Slot from = machine.slot() + entries.size() + 1;
        auto next =
            run_on(reader, [&log, &skipped, from] { return read_slice(log, from, skipped); });
        replay.execute(entries, machine, mark_in_background);
        entries = next.get();
    }
    marked.get();
    return std::move(replay).finish();
}

Result<RecoveredState, persistence::StorageError> recover_state(const NodeOptions& options,
                                                                persistence::LogStore& log,
                                                                persistence::StateStore& state) {
    statemachine::Machine machine = blank_machine_of(options, log.identity());
    auto error = load_machine(state, machine);
    if (error && !error->is_final && state.go_back(log.oldest().number, log.last().number)) {
        // The error's advice is left out, because the operator need not act.
        log::write(log::state_rolled_back,
                   {{"reason", error->what.substr(0, error->what.find_first_of(":;"))}});
        machine = blank_machine_of(options, log.identity());
        error = load_machine(state, machine);
    }
    if (error) return *error;
    // A state is written only after the entries that led to it.
    if (machine.slot().number > std::max(log.last().number, state.replaced())) {
        return persistence::StorageError{
            .what = "the state is at slot " + std::to_string(machine.slot().number) +
                    ", but the log ends earlier, so the log is an outdated copy; remove this "
                    "member and rejoin it with an empty data directory",
            .is_final = true};
    }
    core::Replayed replayed = replay_log(log, machine, options.skipped_slots);
    auto durable = log.recover(machine.slot(), {state.replaced()});
    if (!durable) return durable.error();
    // This comes last, so that a rejected directory stays as its earlier version has left it.
    const auto has_converted = state.convert();
    if (!has_converted) return has_converted.error();
    if (*has_converted) log::write(log::state_migrated);
    // The state's mark already keeps old programs out, so without disk space the log's can wait.
    using statemachine::oldest_served_level;
    if (log.marked() < oldest_served_level) log.try_to_mark(oldest_served_level);
    return RecoveredState{std::move(machine), std::move(*durable), std::move(replayed)};
}

LocalMember::LocalMember(const NodeOptions& options, const persistence::LogStore& log,
                         RecoveredState recovered)
    : options_(options),
      identity_(log.identity()),
      boot_(log.boot()),
      machine_(std::move(recovered.machine)),
      durable_(std::move(recovered.durable)),
      replayed_(std::move(recovered.replayed)),
      undecodable_(undecodable_in(durable_)) {}

bool LocalMember::was_removed_before_joining(std::uint16_t other) const {
    if (is_initial_member() || !lacks_state()) return false;
    const auto contacts = core::parse_contacts(identity_.contacts);
    return other <= options_.initial_members.size() && contacts && !contacts->contains({other});
}

bool LocalMember::needs_bootstrap() const {
    const bool took_part = core_ || machine_->revision() != 0 || durable_.promised ||
                           durable_.attempted || !durable_.log.empty();
    return is_initial_member() && !took_part;
}

void LocalMember::begin_at(statemachine::Revision base, Disk& disk) {
    machine_ = core::begun_at(*machine_, base);
    auto durable = disk.found(globals());
    if (!durable) persistence::end_process("gaveld: " + durable.error().what + ".\n");
    durable_ = std::move(*durable);
}

void LocalMember::start_core(const Disk& disk) {
    core::Core::Config config{.self = {id()},
                              .boot = boot_,
                              .incarnation = identity_.incarnation,
                              .seed = random_number(),
                              .protocol = options_.protocol,
                              .client_address = options_.client_address,
                              .version = options_.version,
                              .marked = disk.marked(),
                              .limits = options_.limits,
                              .skipped = options_.skipped_slots};
    core_.emplace(std::move(config), std::move(*machine_), durable_, monotonic_now(), wall_now(),
                  std::exchange(replayed_, {}));
    core_->on_log_cut(disk.log().oldest());
    machine_.reset();
    durable_ = {};
}

void LocalMember::end_core(statemachine::Machine snapshot) {
    snapshot_bytes_ += core_->snapshot_sink().bytes();
    snapshots_refused_ += core_->snapshot_sink().reached().refused;
    core_.reset();
    machine_ = std::move(snapshot);
}

void LocalMember::resume_from(Disk::Fresh fresh) {
    boot_ = fresh.boot;
    durable_ = std::move(*fresh.durable);
    undecodable_ = undecodable_in(durable_);
    if (fresh.own_state) machine_ = std::move(fresh.own_state);
}

statemachine::Machine LocalMember::blank_machine() const {
    return blank_machine_of(options_, identity_);
}

core::Status LocalMember::status() const {
    core::Status status;
    if (core_) {
        status = core_->status();
    } else {
        status.member_id = id();
        status.role = "follower";
        status.alpha = identity_.alpha;
        status.version = options_.version;
        status.boot = boot_;
        status.epochs = globals().epochs;
        status.format_level = globals().level;
        for (const auto& member : status.epochs.back().members)
            status.members.push_back({.member = member});
    }
    status.name = identity_.name;
    status.cluster_id = identity_.cluster_id;
    status.initial_cluster = identity_.initial_cluster;
    status.lacks_state = lacks_state();
    status.removed = globals().removed;
    status.next_member = globals().next_member;
    status.claimable_from = globals().claimable_from;
    status.snapshots_refused =
        snapshots_refused_ + (core_ ? core_->snapshot_sink().reached().refused : 0);
    status.snapshot_bytes_received = snapshot_bytes_ + (core_ ? core_->snapshot_sink().bytes() : 0);
    return status;
}

}  // namespace gavel::daemon
