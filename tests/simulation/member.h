#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/prng.h"
#include "core/core.h"
#include "core/membership/acquaintances.h"
#include "core/policy/disk_policy.h"
#include "core/policy/lifecycle.h"
#include "tests/simulation/disk.h"
#include "tests/simulation/member_addresses.h"
#include "tests/simulation/network.h"
#include "tests/simulation/observer.h"
#include "tests/simulation/reached.h"
#include "tests/simulation/schedule.h"
#include "tests/simulation/settings.h"

namespace gavel::simulation {

// One member: the production core, life cycle and disk policy, driven as daemon/node/node.cc does,
// on a simulated disk and network. Crashes at any point between two things that it does, and starts
// again from what is durable.
class Member {
public:
    // What all members share.
    struct Surroundings {
        const Settings& settings;
        Schedule& schedule;
        Network& network;
        Observer& observer;
        Reached& reached;
        Trace& trace;
    };
    using Ask = std::function<void(core::Core&, std::uint64_t ticket)>;
    // Null: the connection broke before there was an answer.
    using Answered = std::function<void(const core::Core*, const core::Turn::Answer*)>;
    using Changes = std::vector<statemachine::Ptr<statemachine::Change>>;
    // Null: the connection broke.
    using Sink = std::function<void(const Changes*)>;

    // Its directory is empty, and has that incarnation.
    Member(Surroundings around, paxos::MemberId id, std::uint64_t incarnation,
           MemberAddresses addresses);

    paxos::MemberId id() const { return id_; }
    bool is_up() const { return core_ != nullptr; }
    // It was removed, or must not serve, and has ended for good.
    bool has_ended() const { return ended_; }
    // It has a core, or will have one: a snapshot is being installed, or it has to meet others.
    bool runs() const { return core_ != nullptr || installing_ || unmet_; }
    const core::Core& core() const { return *core_; }
    // Only while it is up.
    core::DiskCondition disk_condition() const { return policy_.assess(observe()); }

    void start();
    void crash();
    // At the n-th point from now at which that may make a difference.
    void crash_soon(std::uint64_t points) { crash_in_ = points; }
    // In the middle of the next such transaction.
    void crash_during(Disk::Transaction transaction) { crash_during_ = transaction; }
    bool is_doomed() const { return crash_in_ || crash_during_; }
    void pause(Time lasts);
    void stall_disk(Time lasts);
    void freeze_disk();
    // The shortage replaces any earlier one, and outlives a crash.
    void run_short(Disk::Shortage shortage, Time lasts);
    void jump_clock(std::int64_t by_ms);
    void leap_clock(std::int64_t wrong_by_ms);
    // The newest level that its program knows. Another one takes effect at the next start.
    statemachine::FormatLevel program() const { return program_; }
    void install(statemachine::FormatLevel program) { installed_ = program; }
    // As a newcomer's directory is, before its first start.
    void mark(statemachine::FormatLevel level);
    void begin_upgrade();
    // Its state is at the size limit for so long.
    void lack_room(Time lasts) { disk_.limit_state_until(around_.schedule.now() + lasts); }
    void begin_shutdown();
    void spoil_disk();
    bool spoil_an_executed_entry(std::uint64_t which) {
        return disk_.spoil_an_executed_entry(which);
    }
    const Disk& disk() const { return disk_; }
    void heal();

    // Only while nothing of it runs: from now on that stands in its directory.
    void forget(Directory directory);
    bool has_forgotten() const { return forgetful_; }
    // It votes whenever it runs: what it had to wait for is behind it.
    bool may_always_vote() const;
    const Directory& directory() const { return disk_.directory(); }
    // An operator sees to it that it does not serve again.
    void end();

    MemberAddresses& addresses() { return addresses_; }
    const MemberAddresses& addresses() const { return addresses_; }

    // As daemon/node/peer_admission.cc does it. Only while it runs.
    proto::Hello hello() const;
    const statemachine::Globals& globals() const;
    std::uint64_t run() const { return disk_.directory().runs.back().id; }
    const std::map<std::uint16_t, proto::Acquaintance>& others() const { return others_->known(); }
    std::optional<proto::Refusal> admit(const proto::Hello& hello);
    void on_connected(const proto::Hello& hello);
    void on_farewell(const proto::Farewell& farewell);
    bool would_believe(paxos::MemberId other) const;
    void heard(paxos::MemberId from, Stamp stamp);

    void receive(paxos::MemberId from, std::string bytes);
    void peer_died(paxos::MemberId peer);
    void call(Ask ask, Answered answered);
    void subscribe(Sink sink);  // Only while it is up.

private:
    struct Input {
        std::function<void(core::Core&)> take{};
        bool of_client{};
    };

    void make_core(statemachine::Machine machine);
    void choose_program();
    void tend_mark();
    void greet_founders();
    bool may_vote() const;
    void note_others();
    void enter(std::function<void(core::Core&)> take, bool of_client = false);
    void hold_up(Time lasts);
    void pay_for_execution();
    void resume();
    void release_held_back();
    void schedule_turn();
    void turn();
    void spend(core::Turn turn);
    void tick();
    core::DiskObservation observe() const;
    void check_disk(const core::DiskObservation& seen);
    bool is_ready() const;
    void begin_anew_from(std::unique_ptr<statemachine::Machine> snapshot);
    void install_once_idle(Time abandons_at);
    void end_install();
    void crash_for_a_while();
    void restart_once_crashed();
    void drop_clients();
    void cut_watchers();
    void send(paxos::MemberId to, const proto::PeerMessage& message);
    void release(std::vector<core::Outgoing> messages);
    void answer(const core::Turn::Answer& answer);
    bool crash_point(const char* where);
    void on_transaction(Disk::Transaction transaction, Time lasts);
    bool is_paused() const { return around_.schedule.now() < paused_until_; }
    paxos::Tick monotonic() const;
    paxos::LearnerMode learner_mode();
    statemachine::TimeMs wall() const;

    Surroundings around_;
    paxos::MemberId id_;
    Prng prng_;
    Prng own_fate_;  // Of what it notes of others.
    Prng own_ways_;  // Of what it has unlike the others.
    Disk disk_;
    statemachine::FormatLevel installed_ = statemachine::newest_level;
    statemachine::FormatLevel program_ = statemachine::newest_level;
    std::uint64_t marks_in_run_ = 0;  // A mark is on its way to the disk in that run.
    bool forgetful_ = false;
    MemberAddresses addresses_;

    std::uint64_t run_ = 0;  // Changed by start and crash: what was scheduled before is void.
    std::unique_ptr<core::Core> core_;
    // These two last as long as a process does, across installations.
    core::Lifecycle lifecycle_{paxos::Tick{}};
    core::DiskPolicy policy_;
    bool ended_ = false;
    std::optional<core::Acquaintances> others_;
    std::unique_ptr<statemachine::Machine> unmet_;  // Until it has met every founder.
    std::unique_ptr<core::SnapshotSource> source_;
    std::unique_ptr<statemachine::Machine> installing_;
    bool crashes_once_installed_ = false;
    core::SnapshotSink::Reached fetched_{};
    bool fetched_rather_than_learned_ = false;
    std::vector<Input> inbox_;
    bool turn_scheduled_ = false;
    Time paused_until_ = 0;
    bool tick_missed_ = false;
    std::vector<std::vector<core::Outgoing>> held_back_;  // While it was paused.
    Time state_handed_at_ = 0;
    std::uint64_t weight_paid_ = 0;  // Of what the core executed since then.
    std::uint64_t shortages_ = 0;    // Only the latest one ends by its timer.
    std::int64_t clock_offset_ms_ = 0;
    std::int64_t clock_leap_ms_ = 0;
    std::int64_t clock_drift_percent_ = 0;
    std::uint64_t speed_permille_ = 1'000;  // Of the monotonic clock.
    std::optional<std::uint64_t> crash_in_;
    std::optional<Disk::Transaction> crash_during_;
    std::uint64_t turns_ = 0;
    std::uint64_t last_ticket_ = 0;
    std::map<std::uint64_t, Answered> waiting_;
    std::vector<Sink> sinks_;
};

}  // namespace gavel::simulation
