#include "tests/simulation/member.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <iterator>
#include <utility>

#include "base/invariant.h"
#include "core/membership/admission.h"
#include "proto/codec.h"
#include "proto/levels.h"
#include "tests/simulation/failure.h"

namespace gavel::simulation {
namespace {

// Of everything that a member holds; of what it does every turn is checked.
constexpr std::uint64_t turns_between_checks = 256;
constexpr Time greet_every = 50 * millisecond;

// Whom a member with a new directory remembers. No run of theirs: they met before the first.
std::map<std::uint16_t, proto::Acquaintance> met_before(const Settings& settings,
                                                        paxos::MemberId member) {
    std::map<std::uint16_t, proto::Acquaintance> known;
    if (!settings.founders_have_met || member.number > settings.members) return known;
    for (std::uint16_t id = 1; id <= settings.members; ++id) {
        if (id == member.number) continue;
        known[id] = {.incarnation = Settings::incarnation_of(id), .mutual = true};
    }
    return known;
}

// As replay_log() of the daemon, in one slice and on one thread.
core::Replayed replay_log(const paxos::Durable& log, statemachine::Machine& machine,
                          statemachine::FormatLevel program) {
    std::vector<paxos::Value> values;
    for (paxos::Slot slot = machine.slot().next();
         slot <= log.chosen_prefix && log.log.contains(slot); slot = slot.next()) {
        values.push_back(log.log.at(slot).proposal.value);
    }
    core::Replay replay;
    replay.execute(core::Replay::decode(values, program), machine,
                   [&replay](core::Replay::Rows rows) { replay.mark_dirty(std::move(rows)); });
    return std::move(replay).finish();
}

}  // namespace

Member::Member(Surroundings around, paxos::MemberId id, std::uint64_t incarnation,
               MemberAddresses addresses)
    : around_(around),
      id_(id),
      prng_(around.settings.seed * 31 + id.number),
      own_fate_(around.settings.seed * 37 + id.number),
      own_ways_(around.settings.seed * 41 + id.number),
      disk_(around.settings, around.schedule, around.reached, prng_.next(),
            {.durable =
                 [this](const std::vector<paxos::Record>& records) {
                     around_.observer.on_durable(id_, records);
                     note_others();
                 },
             .released =
                 [this](std::vector<core::Outgoing> messages) { release(std::move(messages)); },
             .cut = [this](paxos::Slot through) { around_.observer.on_cut(id_, through); },
             .begins = [this](Disk::Transaction transaction,
                              Time lasts) { on_transaction(transaction, lasts); },
             .committed =
                 [this](Time took) {
                     if (core_) core_->on_log_commit(took / millisecond);
                 }}),
      addresses_(std::move(addresses)) {
    disk_.replace({.incarnation = incarnation, .others = met_before(around.settings, id)});
    clock_offset_ms_ = static_cast<std::int64_t>(prng_.below(2'000));
    if (around.settings.clocks_drift) {
        clock_drift_percent_ = static_cast<std::int64_t>(prng_.below(11)) - 5;
        if (clock_drift_percent_ != 0) around.reached.count("clock drifted");
    }
    if (const std::uint64_t by = around.settings.speeds_permille; by > 0) {
        speed_permille_ += own_ways_.below(2 * by + 1) - by;
        around.reached.count("monotonic clock too fast or too slow");
    }
}

// ---- Life and death -----------------------------------------------------------------------------

void Member::start() {
    if (ended_ || runs()) return;
    const Settings& settings = around_.settings;
    if (!others_) {
        choose_program();
        lifecycle_ = core::Lifecycle(monotonic());
        policy_ = core::DiskPolicy(core::DiskPolicy::Limits{.stall_ms = settings.stall_ms});
    }
    auto machine = Observer::fresh_machine(settings);
    disk_.restore(machine);
    expect(machine.globals().level <= program_, "no program meets a state beyond its level");
    if (settings.sabotage == Sabotage::acceptor_forgets) disk_.forget_log();
    const std::uint64_t boot = disk_.next_boot();
    around_.trace.line(around_.schedule.now(), id_.number, "starts", boot, machine.slot().number);
    if (boot > 1) around_.reached.count("member restarted");
    ++run_;
    addresses_.start();
    // One that begins anew from a snapshot has them still.
    if (!others_) {
        others_.emplace(disk_.directory().others,
                        [this](std::uint16_t member, const proto::Acquaintance& known) {
                            disk_.remember(member, known);
                        });
    }
    unmet_ = std::make_unique<statemachine::Machine>(std::move(machine));
    if (may_vote()) return make_core(std::move(*std::exchange(unmet_, {})));
    around_.reached.count("member waited for the initial members");
    greet_founders();
}

void Member::make_core(statemachine::Machine machine) {
    const Settings& settings = around_.settings;
    core::Replayed replayed = replay_log(disk_.recover(machine.slot()), machine, program_);
    if (replayed.slots > 0) around_.reached.count("log replayed ahead of the core");
    const paxos::Slot applied = machine.slot();
    const std::uint64_t boot = disk_.directory().boot;
    // Beside old programs a member believes what its clock shows at its start.
    if (settings.outvotes_its_wrong_clock() &&
        around_.observer.machine().globals().level == statemachine::first_level) {
        clock_leap_ms_ = 0;
    }
    lifecycle_.start_core();
    core_ = std::make_unique<core::Core>(
        core::Core::Config{.self = id_,
                           .boot = boot,
                           .incarnation = disk_.directory().incarnation,
                           .seed = prng_.next(),
                           .protocol = {.heartbeat_ms = settings.heartbeat_ms,
                                        .election_timeout_ms = settings.election_timeout_ms,
                                        .learner_mode = learner_mode()},
                           .client_address = {},
                           .version = {},
                           .newest_level = program_,
                           .marked = disk_.directory().marked,
                           .limits = settings.core_limits,
                           .paxos_limits = settings.paxos_limits},
        std::move(machine), disk_.recover(applied), monotonic(), wall(), std::move(replayed));
    for (const auto& [member, known] : others_->known()) core_->met({member}, known.incarnation);
    policy_.on_core_started(observe());
    weight_paid_ = 0;
    fetched_ = {};
    fetched_rather_than_learned_ = false;
    source_ = std::make_unique<core::SnapshotSource>(core::SnapshotSource::Callbacks{
        .open = [this] { return disk_.snapshot(); },
        .run =
            [this](std::function<void()> job, std::function<void()> done) {
                around_.schedule.after(1 + prng_.below(2 * millisecond), [=, this, run = run_] {
                    if (run != run_) return;
                    job();
                    done();
                });
            },
        .send =
            [this](paxos::MemberId to, proto::SnapshotChunk chunk) {
                send(to, std::move(chunk));
                return true;
            }});
    around_.observer.on_start(id_, boot, applied, *core_);
    around_.observer.on_kept(disk_.log(), applied);
    schedule_turn();
    tick();
}

void Member::crash() {
    if (!runs()) return;
    around_.trace.line(around_.schedule.now(), id_.number, "crashes");
    around_.observer.on_stop(id_);
    ++run_;
    core_.reset();
    source_.reset();
    installing_.reset();
    unmet_.reset();
    others_.reset();
    addresses_.stop();
    crashes_once_installed_ = false;
    inbox_.clear();
    held_back_.clear();
    turn_scheduled_ = false;
    paused_until_ = 0;
    tick_missed_ = false;
    crash_in_.reset();
    crash_during_.reset();
    disk_.crash();
    drop_clients();
}

void Member::drop_clients() {
    const auto dropped = std::exchange(waiting_, {});
    // A core that goes on will still answer these requests.
    if (core_) {
        for (const auto& request : dropped)
            waiting_[request.first] = [](const core::Core*, const core::Turn::Answer*) {};
    }
    for (const auto& [ticket, answered] : dropped) answered(nullptr, nullptr);
    cut_watchers();
}

void Member::cut_watchers() {
    for (auto& sink : std::exchange(sinks_, {})) sink(nullptr);
}

// As daemon/node/node.cc does it: the core ends here, as if in a crash that the disk outlives.
void Member::begin_anew_from(std::unique_ptr<statemachine::Machine> snapshot) {
    around_.trace.line(around_.schedule.now(), id_.number, "begins anew from",
                       snapshot->slot().number);
    around_.observer.on_snapshot(id_, *core_, *snapshot);
    // The patience is scaled down to the length of a simulated shortage.
    const std::chrono::seconds patience = policy_.begin_install(core_->machine().slot().number);
    const Time abandons_at =
        around_.schedule.now() + static_cast<Time>(patience.count()) * second / 20;
    lifecycle_.begin_install(monotonic());
    around_.observer.on_stop(id_);
    ++run_;
    core_.reset();
    source_.reset();
    inbox_.clear();
    held_back_.clear();
    turn_scheduled_ = false;
    paused_until_ = 0;
    tick_missed_ = false;
    installing_ = std::move(snapshot);
    drop_clients();

    // Too rare a time for those who crash members at any time.
    const bool crashes = around_.settings.crash_every > 0 && !disk_.is_healed() && prng_.chance(30);
    const std::uint64_t when = crashes ? prng_.below(3) : 3;
    if (when == 0) {
        around_.reached.count("crash before a snapshot is installed");
        return crash_for_a_while();
    }
    if (when == 1) crash_during_ = Disk::Transaction::install;
    crashes_once_installed_ = when == 2;
    // Random shortages would hardly ever meet an installation either.
    const Settings& settings = around_.settings;
    if (settings.shortage_every > 0 && around_.schedule.now() < settings.chaos &&
        own_fate_.chance(20)) {
        run_short(Disk::Shortage::short_of_space, 1 + own_fate_.below(2 * second));
    }
    install_once_idle(abandons_at);
}

void Member::crash_for_a_while() {
    crash();
    around_.schedule.after(1 + prng_.below(2 * around_.settings.down_for), [this] { start(); });
}

void Member::install_once_idle(Time abandons_at) {
    const std::uint64_t run = run_;
    check_disk(observe());
    const bool fits = disk_.has_space_for(Disk::Transaction::install);
    if (!disk_.idle() || (!fits && around_.schedule.now() < abandons_at)) {
        around_.schedule.after(millisecond, [this, run, abandons_at] {
            if (run == run_) install_once_idle(abandons_at);
        });
        return;
    }
    if (!fits) {
        around_.reached.count("snapshot abandoned for lack of space");
        policy_.on_install_abandoned(installing_->slot().number);
        return end_install();
    }
    disk_.install(*installing_, [this, run] {
        if (run != run_) return;
        around_.reached.count("snapshot installed");
        if (crashes_once_installed_) {
            around_.reached.count("crash after a snapshot was installed");
            return crash_for_a_while();
        }
        policy_.on_installed();
        end_install();
    });
}

// The member starts again from the state that is on its disk now.
void Member::end_install() {
    lifecycle_.end_install();
    installing_.reset();
    start();
}

bool Member::crash_point(const char* where) {
    if (!crash_in_ || (*crash_in_)-- > 0) return false;
    around_.reached.count(where);
    crash();
    return true;
}

void Member::on_transaction(Disk::Transaction transaction, Time lasts) {
    if (crash_during_ != transaction) return;
    around_.schedule.after(prng_.below(lasts + 1), [this, run = run_] {
        if (run == run_ && crash_during_) crash_for_a_while();
    });
}

void Member::pause(Time lasts) {
    if (!core_ || is_paused()) return;
    around_.trace.line(around_.schedule.now(), id_.number, "pauses", lasts);
    around_.reached.count("member paused");
    hold_up(lasts);
}

void Member::hold_up(Time lasts) {
    const Time now = around_.schedule.now();
    paused_until_ = std::max(paused_until_, now) + lasts;
    around_.schedule.after(paused_until_ - now, [this, run = run_] {
        if (run == run_ && !is_paused()) resume();
    });
}

// The core hears nothing while it executes. Small amounts are gathered.
void Member::pay_for_execution() {
    if (!core_ || disk_.is_healed()) return;
    const Time lasts =
        cost_of(core_->unwritten_cost() - weight_paid_, around_.settings.execute_mib);
    if (lasts < millisecond) return;
    weight_paid_ = core_->unwritten_cost();
    around_.reached.count("execution took its time");
    hold_up(lasts);
}

// What piled up and the timer that is overdue are found together, in any order; what clients ask
// may well be worked off before anything is heard of the others.
void Member::resume() {
    const std::uint64_t run = run_;
    if (tick_missed_ && prng_.chance(30)) tick();
    turn_scheduled_ = false;
    if (run == run_ && prng_.chance(70)) {
        const auto of_peers = std::stable_partition(
            inbox_.begin(), inbox_.end(), [](const Input& input) { return input.of_client; });
        std::vector<Input> later(std::make_move_iterator(of_peers),
                                 std::make_move_iterator(inbox_.end()));
        inbox_.erase(of_peers, inbox_.end());
        if (!inbox_.empty()) turn();
        if (run != run_) return;
        inbox_.insert(inbox_.begin(), std::make_move_iterator(later.begin()),
                      std::make_move_iterator(later.end()));
    }
    if (run == run_ && !inbox_.empty()) turn();
    if (run == run_ && tick_missed_) tick();
    if (run == run_) release_held_back();
}

void Member::release_held_back() {
    for (auto& messages : std::exchange(held_back_, {})) release(std::move(messages));
}

void Member::stall_disk(Time lasts) {
    around_.trace.line(around_.schedule.now(), id_.number, "disk stalls", lasts);
    disk_.stall_until(around_.schedule.now() + lasts);
}

void Member::freeze_disk() {
    around_.trace.line(around_.schedule.now(), id_.number, "disk freezes");
    disk_.freeze();
}

void Member::run_short(Disk::Shortage shortage, Time lasts) {
    around_.trace.line(around_.schedule.now(), id_.number, "disk runs short",
                       static_cast<unsigned>(shortage), lasts);
    disk_.set_shortage(shortage);
    around_.schedule.after(lasts, [this, number = ++shortages_] {
        if (number == shortages_) disk_.set_shortage(Disk::Shortage::none);
    });
}

void Member::jump_clock(std::int64_t by_ms) {
    around_.trace.line(around_.schedule.now(), id_.number, "clock jumps", by_ms);
    around_.reached.count(by_ms < 0 ? "clock jumped back" : "clock jumped ahead");
    clock_offset_ms_ += by_ms;
}

void Member::leap_clock(std::int64_t wrong_by_ms) {
    around_.trace.line(around_.schedule.now(), id_.number, "clock is wrong by", wrong_by_ms);
    around_.reached.count(wrong_by_ms < clock_leap_ms_ ? "clock leapt back by years"
                                                       : "clock leapt ahead by years");
    clock_leap_ms_ = wrong_by_ms;
}

// An operator who is refused installs the new one.
void Member::choose_program() {
    if (installed_ < disk_.directory().state_marked) {
        around_.reached.count("old program refused a marked directory");
        installed_ = statemachine::newest_level;
    }
    if (installed_ != program_ && disk_.directory().boot > 0) {
        around_.reached.count(installed_ < program_ ? "member went back to the old program"
                                                    : "member got the new program");
    }
    program_ = installed_;
    // A start marks the directory before the member votes.
    constexpr auto served = statemachine::oldest_served_level;
    if (program_ >= served && disk_.directory().state_marked < served) mark(served);
}

void Member::mark(statemachine::FormatLevel level) {
    disk_.mark_state(level);
    disk_.mark_log();
    around_.observer.on_marked(id_, level);
}

void Member::begin_upgrade() {
    enter([](core::Core& core) { core.begin_upgrade(); });
}

// Two transactions, and a crash may come between them or right behind them.
void Member::tend_mark() {
    core_->on_marked(disk_.directory().marked);
    const statemachine::FormatLevel level =
        std::max(core_->mark_wanted(), disk_.directory().state_marked);
    if (level <= disk_.directory().marked || !disk_.state_is_idle() || marks_in_run_ == run_)
        return;
    if (policy_.cannot_write()) return;
    marks_in_run_ = run_;
    around_.schedule.after(
        1 + own_fate_.below(4 * around_.settings.sync), [this, level, run = run_] {
            if (run != run_) return;
            const bool may_crash = around_.settings.crash_every > 0 && !disk_.is_healed();
            disk_.mark_state(level);
            if (may_crash && own_fate_.chance(10)) {
                around_.reached.count("crash between the two marks");
                return crash_for_a_while();
            }
            around_.trace.line(around_.schedule.now(), id_.number, "marks", level);
            mark(level);
            if (may_crash && own_fate_.chance(20)) crash_in_ = own_fate_.below(60);
            if (crash_in_) restart_once_crashed();
        });
}

void Member::restart_once_crashed() {
    around_.schedule.after(1 + own_fate_.below(2 * around_.settings.down_for), [this] {
        if (runs() && is_doomed() && !disk_.is_healed()) return restart_once_crashed();
        start();
    });
}

void Member::begin_shutdown() {
    if (!core_) return;
    lifecycle_.announce_shutdown();
    expect(!is_ready(), "a member that has announced its shutdown is not ready");
    enter([this](core::Core& core) {
        around_.reached.count("graceful shutdown begun");
        lifecycle_.leave();
        core.begin_shutdown();
    });
}

void Member::spoil_disk() {
    if (disk_.spoil_an_entry()) around_.reached.count("log entry spoiled");
}

void Member::heal() {
    // It may be left as the only voter, whose clock is believed.
    if (around_.observer.machine().globals().level == statemachine::first_level) {
        clock_leap_ms_ = std::min<std::int64_t>(clock_leap_ms_, 0);
    }
    disk_.heal();
    disk_.thaw();
    crash_in_.reset();
    crash_during_.reset();
    if (!is_paused()) return;
    // Not at once: its turn may tell somebody who adds a member, while all of them are being
    // healed.
    paused_until_ = around_.schedule.now();
    around_.schedule.after(0, [this, run = run_] {
        if (run != run_) return;
        turn_scheduled_ = false;
        if (tick_missed_) tick();
        if (run != run_) return;
        schedule_turn();
        release_held_back();
    });
}

paxos::Tick Member::monotonic() const {
    return {around_.schedule.now() * speed_permille_ / 1'000 / millisecond + 1};
}

paxos::LearnerMode Member::learner_mode() {
    if (!around_.settings.learner_modes_differ) return around_.settings.learner_mode;
    using Kind = paxos::LearnerMode::Kind;
    around_.reached.count("member started with a learner mode of its own");
    return {.kind = static_cast<Kind>(own_ways_.below(3)),
            .size = static_cast<std::uint16_t>(own_ways_.between(1, 3))};
}

statemachine::TimeMs Member::wall() const {
    const auto now = static_cast<std::int64_t>(around_.schedule.now() / millisecond);
    return epoch_ms + now + now * clock_drift_percent_ / 100 + clock_offset_ms_ + clock_leap_ms_;
}

// ---- Who the others are -------------------------------------------------------------------------

void Member::forget(Directory directory) {
    invariant(!runs(), "nobody changes what a process uses");
    disk_.replace(std::move(directory));
    forgetful_ = true;
}

void Member::end() {
    crash();
    ended_ = true;
}

proto::Hello Member::hello() const {
    const Directory& kept = disk_.directory();
    const auto first = kept.runs.size() - std::min(kept.runs.size(), proto::runs_max);
    return {.format_level = globals().level,
            .member = id_.number,
            .incarnation = kept.incarnation,
            .boot = kept.boot,
            .alpha = around_.settings.alpha,
            .version = proto::with_levels({}, program_),
            .runs = {kept.runs.begin() + static_cast<std::ptrdiff_t>(first), kept.runs.end()},
            .writes = kept.writes};
}

const statemachine::Globals& Member::globals() const {
    return core_ ? core_->machine().globals() : (unmet_ ? unmet_ : installing_)->globals();
}

// The numbers after the founders' are those of members that joined.
bool Member::may_vote() const {
    return id_.number > around_.settings.members ||
           core::founder_may_vote(id_.number, globals(), *others_);
}

bool Member::may_always_vote() const {
    const Directory& kept = disk_.directory();
    if (id_.number > around_.settings.members || kept.applied > 0) return true;
    const auto met = std::ranges::count_if(kept.others, [&](const auto& entry) {
        return entry.first <= around_.settings.members && entry.second.mutual;
    });
    return met + 1 == around_.settings.members;
}

void Member::greet_founders() {
    for (std::uint16_t id = 1; id <= around_.settings.members; ++id) {
        if (id != id_.number) around_.network.send(id_, {id}, {}, {.run = run(), .writes = {}});
    }
    around_.schedule.after(greet_every, [this, run = run_] {
        if (run == run_ && unmet_) greet_founders();
    });
}

std::optional<proto::Refusal> Member::admit(const proto::Hello& hello) {
    const bool dismissed = core_ && core_->is_dismissed(hello.member);
    auto refusal = core::admit(hello, globals(), dismissed, *others_);
    if (refusal) {
        around_.trace.line(around_.schedule.now(), id_.number, "refuses", hello.member,
                           refusal->reason);
    }
    if (!refusal && core_ && hello.member < globals().next_member) {
        core_->met({hello.member}, hello.incarnation);
    }
    return refusal;
}

void Member::on_connected(const proto::Hello& hello) {
    others_->on_mutual(hello);
    enter([from = hello.member](core::Core& core) { core.connected({from}); });
    if (unmet_ && may_vote()) make_core(std::move(*std::exchange(unmet_, {})));
}

void Member::on_farewell(const proto::Farewell& farewell) {
    if (!core::is_believed(farewell, globals(), *others_)) {
        around_.reached.count("farewell of a stranger");
        return;
    }
    if (farewell.why == proto::Farewell::Why::removed && !lifecycle_.retire()) return;
    around_.trace.line(around_.schedule.now(), id_.number, "ends, told by", farewell.hello.member);
    around_.reached.count(farewell.why == proto::Farewell::Why::removed
                              ? "removed member told so"
                              : "member that forgot told so");
    if (farewell.why == proto::Farewell::Why::removed) {
        around_.observer.on_dismissed(id_, {farewell.hello.member});
    }
    end();
}

void Member::heard(paxos::MemberId from, Stamp stamp) {
    others_->heard(from.number, stamp.run, stamp.writes);
    const auto known = others_->known().find(from.number);
    expect(known == others_->known().end() || known->second.run != stamp.run ||
               known->second.writes >= stamp.writes,
           "what a member said is durable is remembered of it");
}

bool Member::would_believe(paxos::MemberId other) const {
    const proto::Farewell farewell{.hello = {.member = other.number}};
    return core::is_believed(farewell, globals(), *others_);
}

// The disk has something to do anyhow: that costs nothing.
void Member::note_others() {
    if (!others_ || !own_fate_.chance(30)) return;
    others_->note_writes([this](std::uint16_t member, const proto::Acquaintance& known) {
        disk_.remember(member, known);
    });
}

// ---- Inputs -------------------------------------------------------------------------------------

void Member::enter(std::function<void(core::Core&)> take, bool of_client) {
    if (!core_) return;
    inbox_.push_back({std::move(take), of_client});
    schedule_turn();
}

void Member::schedule_turn() {
    if (!core_ || turn_scheduled_) return;
    turn_scheduled_ = true;
    // Now and then the loop is busy, and more comes together in one turn.
    const Time delay = prng_.chance(10) ? prng_.below(3 * millisecond) : prng_.below(50);
    around_.schedule.after(delay, [this, run = run_] {
        if (run == run_ && !is_paused()) turn();
    });
}

void Member::receive(paxos::MemberId from, std::string bytes) {
    if (!core_) return;
    enter([this, from, bytes = std::move(bytes)](core::Core& core) {
        auto message = proto::decode_peer_message(bytes);
        expect(message.has_value(), "what a member encoded another can decode");
        if (policy_.drops(*message, observe(), core.replica().chosen_prefix()))
            return around_.reached.count("message dropped for the disk");
        around_.trace.line(around_.schedule.now(), id_.number, "receives from", from.number,
                           message->index(), bytes.size());
        core.receive(from, std::move(*message));
    });
}

void Member::peer_died(paxos::MemberId peer) {
    around_.reached.count("peer known dead");
    enter([peer](core::Core& core) { core.peer_died(peer); });
}

void Member::call(Ask ask, Answered answered) {
    if (!core_ || core_->awaits_upgrade()) return answered(nullptr, nullptr);
    const std::uint64_t ticket = ++last_ticket_;
    waiting_.emplace(ticket, std::move(answered));
    enter([ticket, ask = std::move(ask)](core::Core& core) { ask(core, ticket); }, true);
}

void Member::subscribe(Sink sink) { sinks_.push_back(std::move(sink)); }

void Member::tick() {
    if (is_paused()) {
        tick_missed_ = true;
        return;
    }
    tick_missed_ = false;
    around_.schedule.after(around_.settings.tick_ms * millisecond, [this, run = run_] {
        if (run == run_) tick();
    });
    const std::uint64_t run = run_;
    const core::DiskObservation before = observe();
    check_disk(before);
    core_->tick(monotonic(), wall());
    core_->on_overload(before.log_is_overloaded);
    turn();
    if (run != run_) return;
    tend_mark();
    const Time now = around_.schedule.now();
    const core::DiskObservation seen = observe();
    if (disk_.state_is_idle() && seen.applied != seen.durable &&
        (now - state_handed_at_ >= around_.settings.state_commit_every || seen.log_is_nearly_full ||
         policy_.needs_state_size(seen))) {
        policy_.on_commit_begun(seen);
        state_handed_at_ = now;
        weight_paid_ = 0;
        const bool mends = core_->machine().slot().number % 16 == 0;  // As after damage to a file.
        if (mends) around_.reached.count("state written anew");
        disk_.commit_state(mends ? core_->take_whole_state() : core_->take_state_batch());
    }
    around_.observer.on_state_durable(id_, disk_.durable_applied());
    core_->on_state_durable({disk_.durable_applied()});
    source_->tick(monotonic());
    if (around_.settings.move_every > 0 && own_fate_.chance(5))
        addresses_.update(globals(), wall() - clock_leap_ms_);
    disk_.cut(core_->cut_point(around_.settings.log_kept, source_->fetched()));
    const auto& fetched = core_->snapshot_sink().reached();
    if (fetched.resumed > fetched_.resumed) around_.reached.count("snapshot fetch resumed");
    if (fetched.begun_anew > fetched_.begun_anew) {
        around_.reached.count("snapshot fetch begun anew");
    }
    expect(fetched.refused == 0, "a snapshot is the state that it says it is");
    fetched_ = fetched;
    if (core_->fetched_rather_than_learned() &&
        !std::exchange(fetched_rather_than_learned_, true)) {
        around_.reached.count("state fetched rather than learned");
    }
}

// ---- The policies -------------------------------------------------------------------------------

core::DiskObservation Member::observe() const {
    core::DiskObservation seen = disk_.observe();
    seen.now = monotonic();
    seen.applied = globals().slot.number;
    seen.is_installing = lifecycle_.phase() == core::Lifecycle::Phase::installing;
    if (core_) seen.core = core::observe_core(*core_);
    return seen;
}

void Member::check_disk(const core::DiskObservation& seen) {
    // These follow the order of core::DiskState.
    constexpr std::array states{"disk normal again", "disk filling", "disk short of space",
                                "disk full", "disk lost a file"};
    const core::DiskTransition transition = policy_.tick(seen);
    if (transition.from != transition.to) {
        const char* state = states.at(static_cast<std::size_t>(transition.to));
        around_.trace.line(around_.schedule.now(), id_.number, state);
        around_.reached.count(state);
    }
    const bool became_full =
        transition.to == core::DiskState::full && transition.from != transition.to;
    if (core_ && (became_full || transition.fell_behind))
        expect(!is_ready(), "a member that cannot write or is left behind is not ready");
    if (transition.fell_behind) {
        around_.reached.count("member left behind by its disk");
        drop_clients();
    }

    using Stall = core::DiskCondition::Stall;
    const Stall stall = policy_.assess(seen).stall;
    if (stall == Stall::stalled) around_.reached.count("disk reported as stalled");
    if (stall == Stall::jammed) around_.reached.count("disk reported as jammed");
    if (seen.log_is_overloaded) around_.reached.count("log overloaded");
    if (seen.log_is_nearly_full) around_.reached.count("log nearly full");
}

bool Member::is_ready() const {
    core::Status status = core_->status();
    const auto wait = lifecycle_.wait({.can_write = !policy_.cannot_write(),
                                       .has_state = globals().leader_start != 0,
                                       .awaits_upgrade = core_->awaits_upgrade()});
    lifecycle_.add_startup_to(status, wait, id_.number <= around_.settings.members);
    policy_.add_to(status, observe(), std::nullopt);
    lifecycle_.add_shutdown_to(status);
    return status.ready;
}

// ---- Turns --------------------------------------------------------------------------------------

void Member::turn() {
    turn_scheduled_ = false;
    for (auto& input : std::exchange(inbox_, {})) input.take(*core_);

    const core::DiskObservation seen = observe();
    policy_.steer(*core_, seen);
    if (seen.core->has_snapshot && policy_.assess(seen).holds_snapshot())
        around_.reached.count("snapshot waited for a commit");
    core_->set_proposal_time(monotonic());
    if (auto early = core_->hand_on()) {
        const std::uint64_t run = run_;
        around_.reached.count("records and messages handed on before executing");
        around_.observer.look_at(id_, *core_);
        spend({.records = std::move(early->records),
               .once_durable = std::move(early->once_durable),
               .at_once = std::move(early->at_once)});
        if (run != run_) return;
    }
    core::Turn turn = core_->end_turn();
    invariant(!turn.diverged, "no member finds its state different from the others'");
    // It joined while a rise was under way, or was removed before: the observer demands the marks
    // of all others.
    if (!turn.undecodable.empty() && program_ < statemachine::newest_level) {
        around_.reached.count("old program met a rise that it had no part in");
        installed_ = statemachine::newest_level;
        crash();
        return around_.schedule.after(1 + prng_.below(second), [this] { start(); });
    }
    invariant(turn.undecodable.empty(), "every member can decode what is chosen");
    around_.observer.on_turn(id_, *core_, turn);
    if (turn.retired && lifecycle_.retire()) {
        around_.reached.count("removed member ended");
        around_.trace.line(around_.schedule.now(), id_.number, "ends");
        ended_ = true;
        return crash();
    }
    if (++turns_ % turns_between_checks == 0) core_->check_invariants();
    if (turn.has_more) {
        around_.reached.count("chosen commands left for the next turn");
        enter([](core::Core&) {});
    }
    spend(std::move(turn));
    if (core_ && core_->has_left() && lifecycle_.execute_last_slot()) {
        around_.reached.count("removed member executed its last slot");
        cut_watchers();
    }
    pay_for_execution();
}

void Member::spend(core::Turn turn) {
    for (const auto& role : turn.roles) {
        around_.trace.line(around_.schedule.now(), id_.number, "role",
                           static_cast<unsigned>(role.role), role.ballot.number());
    }
    if (!turn.records.empty()) {
        around_.trace.line(around_.schedule.now(), id_.number, "records", turn.records.size(),
                           "applied", core_->machine().slot().number);
    }
    const std::uint64_t run = run_;
    const bool writes = !turn.records.empty();
    if (crash_point(writes ? "crash before records reach the disk" : "crash after a turn")) return;
    disk_.append(std::move(turn.records), std::move(turn.once_durable));
    if (run != run_ || crash_point("crash before messages leave")) return;
    for (const auto& outgoing : turn.at_once) {
        if (policy_.withholds(outgoing.message)) continue;
        send(outgoing.to, outgoing.message);
        if (crash_point("crash between two messages")) return;
    }
    for (const auto& wanted : turn.log_reads) send(wanted.to, paxos::Message(disk_.read(wanted)));
    if (!turn.changes.empty()) {
        if (crash_point("crash before watchers are told")) return;
        for (auto& sink : sinks_) sink(&turn.changes);
    }
    for (const auto& each : turn.answers) {
        if (crash_point("crash before a client is answered")) return;
        answer(each);
    }
    for (const auto& [from, ask] : turn.snapshot_asks) source_->on_ask(from, ask, monotonic());
    if (crash_point("crash after a turn")) return;
    if (!turn.snapshot) return;
    if (lifecycle_.is_leaving()) return drop_clients();
    begin_anew_from(std::move(turn.snapshot));
}

void Member::send(paxos::MemberId to, const proto::PeerMessage& message) {
    around_.observer.on_send(id_, to, message);
    if (to == id_) {
        enter(
            [this, message](core::Core& core) { core.receive(id_, proto::PeerMessage(message)); });
    } else {
        around_.network.send(id_, to, proto::encode(message), {run(), disk_.directory().writes});
    }
}

// What waited for the disk.
void Member::release(std::vector<core::Outgoing> messages) {
    if (!core_ || crash_point("crash when a batch is durable and its answers wait")) return;
    if (is_paused()) return held_back_.push_back(std::move(messages));
    for (const auto& outgoing : messages) {
        send(outgoing.to, outgoing.message);
        if (crash_point("crash between two answers that waited for the disk")) return;
    }
}

void Member::answer(const core::Turn::Answer& answer) {
    const std::uint64_t ticket = std::visit([](const auto& each) { return each.ticket; }, answer);
    const auto found = waiting_.find(ticket);
    expect(found != waiting_.end(), "a request is answered once");
    const Answered answered = std::move(found->second);
    waiting_.erase(found);
    around_.trace.line(around_.schedule.now(), id_.number, "answers", ticket, answer.index());
    if (const auto* submitted = std::get_if<core::Turn::Submitted>(&answer)) {
        if (const auto* executed = std::get_if<core::Executed>(&submitted->result)) {
            around_.observer.on_answer(id_, *executed);
        }
    }
    answered(core_.get(), &answer);
}

}  // namespace gavel::simulation
