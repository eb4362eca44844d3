#include "tests/simulation/fault_trials.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "tests/simulation/failure.h"
#include "tests/simulation/world.h"

namespace gavel::simulation {

using paxos::MemberId;
using statemachine::Role;

namespace {

// An idle cluster notices no fault, so each member receives a steady stream of writes.
constexpr Time probe_interval = 50 * millisecond;
constexpr Time check_every = 50 * millisecond;
constexpr Time forever = 1'000'000 * second;

void ignore_response(const core::Core*, const core::Turn::Answer*) {}

bool has_majority(const std::set<MemberId>& some, const std::set<MemberId>& voters) {
    const auto count =
        std::ranges::count_if(voters, [&](MemberId id) { return some.contains(id); });
    return static_cast<std::size_t>(count) * 2 > voters.size();
}

}  // namespace

FaultTrials::FaultTrials(World& world)
    : world_(world), prng_(world.settings().seed ^ 0x6861'7264'7368'6970ULL) {}

void FaultTrials::run() {
    const Settings& settings = world_.settings();
    if (settings.sabotage != Sabotage::none) return;
    // Leftovers of the chaos phase must not fall into a trial. So this waits until crashed members
    // have restarted, delayed messages of old leaders have arrived, and stalled disk writes have
    // finished. Installing a state takes four times as long as a log write.
    const Time started =
        settings.chaos + std::max(2 * settings.down_for, 4UL * 2 * settings.stall_lasts);
    world_.run_until(
        std::max({world_.schedule().now(), started, world_.network().troubled_until()}));
    if (prng_.chance(30)) run_late_promise_trial();
    if (prng_.chance(75)) {
        run_minority_fault_trial();
    } else {
        run_majority_fault_trial();
    }
    if (settings.shortage_every != 0) run_full_disk_trial();
    run_removal_trial();
}

Time FaultTrials::election_timeouts(std::uint64_t timeouts) const {
    return timeouts * world_.settings().election_timeout_ms * millisecond;
}

bool FaultTrials::has_small_queue() const {
    return world_.settings().core_limits.queued_commands < 100;
}

// ---- Choosing members ---------------------------------------------------------------------------

FaultTrials::Roles FaultTrials::roles() const {
    Roles roles;
    for (const auto& member : world_.observer().machine().globals().epochs.back().members) {
        (member.role == Role::voter ? roles.voters : roles.learners).insert({member.id});
    }
    return roles;
}

FaultTrials::Leadership FaultTrials::leadership() const {
    Leadership newest;
    for (const auto& member : world_.members()) {
        if (!member->is_up()) continue;
        const auto& replica = member->core().replica();
        if (replica.role() != paxos::Role::leader || replica.ballot() < newest.ballot) continue;
        newest = {member->id(), replica.ballot()};
    }
    return newest;
}

// The result includes `first` if `members` contains it.
FaultTrials::Members FaultTrials::some_of(const Members& members, std::uint64_t count,
                                          MemberId first) {
    Members some;
    if (count > 0 && members.contains(first)) some.insert(first);
    while (some.size() < std::min<std::uint64_t>(count, members.size())) {
        some.insert(
            *std::next(members.begin(), static_cast<std::ptrdiff_t>(prng_.below(members.size()))));
    }
    return some;
}

FaultTrials::Members FaultTrials::with_learners(Members voters, const Members& learners) {
    for (const MemberId learner : learners) {
        if (prng_.chance(25)) voters.insert(learner);
    }
    return voters;
}

FaultTrials::Members FaultTrials::all_but(const Members& victims) const {
    Members others;
    std::ranges::set_difference(members_, victims, std::inserter(others, others.end()));
    return others;
}

// ---- A trial ------------------------------------------------------------------------------------

void FaultTrials::begin_trial(const Roles& roles, Time time_limit) {
    ++trial_;
    time_limit_ = time_limit;
    voters_ = {roles.voters};
    members_ = roles.voters;
    members_.insert(roles.learners.begin(), roles.learners.end());
    began_ = world_.schedule().now();
    world_.trace().line(began_, "trial", trial_, "of", members_.size());
}

void FaultTrials::end_trial() {
    ++trial_;
    services_.clear();
    world_.finish_clients();
    world_.trace().line(world_.schedule().now(), "trial ends");
    world_.demand_agreement();
    // A member that was paused may still have messages to send.
    world_.run_until(world_.schedule().now() + election_timeouts(4) + second);
}

// In half of the trials the ordinary clients also keep their sessions and locks, so that their
// guarantees are checked under these faults too.
void FaultTrials::start_probes(bool with_clients) {
    clients_running_ = with_clients && prng_.chance(50);
    if (clients_running_) {
        world_.let_clients_go_on();
        world_.counters().count("clients went on through a trial");
    }
    for (const MemberId id : members_) probe(*world_.find(id));
}

void FaultTrials::require_service(const Members& members, const char* claim) {
    claim_ = claim;
    began_ = world_.schedule().now();
    for (const MemberId id : members) services_[id] = {began_, began_};
}

// ---- Faulty members -----------------------------------------------------------------------------

void FaultTrials::run_minority_fault_trial() {
    const Roles roles = this->roles();
    const Leadership before = leadership();
    const MemberId first = prng_.chance(60) ? before.member : MemberId{};
    const Members victims =
        with_learners(some_of(roles.voters, prng_.between(0, (roles.voters.size() - 1) / 2), first),
                      roles.learners);
    if (victims.empty()) return;

    begin_trial(roles, election_timeouts(10) + second);
    start_probes();
    run_for(prng_.below(500) * millisecond);
    const Members healthy = all_but(victims);
    for (const MemberId id : victims) inject_fault(*world_.find(id));
    require_service(healthy, "a majority that is well goes on, whatever the others suffer");
    if (prng_.chance(30)) {
        run_for(prng_.below(3 * election_timeouts(1)));
        change_roles(healthy);
        run_for(2 * time_limit_);
    } else {
        run_for(2 * time_limit_);
        if (healthy.contains(before.member)) {
            expect(leadership() == before, "whoever suffers deposes no leader that is well");
            world_.counters().count("healthy leader kept while others suffered");
        }
    }
    world_.counters().count("minority suffered");
    heal_all();
}

// The healthy members have no quorum. If the victims cannot reach each other either, no member has.
void FaultTrials::run_majority_fault_trial() {
    const Roles roles = this->roles();
    const std::uint64_t size = roles.voters.size();
    if (size == 1) return;
    begin_trial(roles, election_timeouts(10) + second);
    start_probes();
    run_for(prng_.below(500) * millisecond);
    const Members victims = with_learners(
        some_of(roles.voters, prng_.between((size + 1) / 2, size - 1), {}), roles.learners);
    for (const MemberId id : victims) {
        Member& victim = *world_.find(id);
        if (prng_.chance(50)) {
            make_unresponsive(victim);
        } else {
            cut_off(victim, all_but(victims));
        }
    }
    began_ = world_.schedule().now();
    run_for(2 * time_limit_);
    world_.counters().count("majority suffered");
    heal_all();
}

void FaultTrials::inject_fault(Member& victim) {
    const std::uint64_t dice = prng_.below(10);
    if (dice < 2) return make_unresponsive(victim);
    if (dice < 4) return cut_off(victim, members_);
    if (dice < 8) freeze(victim);
    if (dice >= 6) cut_off(victim, some_of(members_, prng_.between(1, members_.size() - 1), {}));
}

void FaultTrials::freeze(Member& victim) {
    const bool leads = victim.id() == leadership().member;
    world_.counters().count(leads ? "disk of a leader frozen" : "disk frozen");
    victim.freeze_disk();
    frozen_.insert(victim.id());
}

void FaultTrials::make_unresponsive(Member& victim) {
    unresponsive_.insert(victim.id());
    if (prng_.chance(50)) return victim.pause(forever);
    crashed_.insert(victim.id());
    victim.crash();
    if (prng_.chance(50)) return;  // The host is lost too, so no peer sees the connection close.
    for (const MemberId other : members_) {
        if (other != victim.id()) world_.find(other)->peer_died(victim.id());
    }
}

void FaultTrials::cut_off(Member& victim, const Members& from) {
    for (const MemberId other : from) {
        if (other == victim.id()) continue;
        world_.trace().line(world_.schedule().now(), "cut", victim.id().number, other.number);
        world_.network().cut(victim.id(), other);
        world_.network().cut(other, victim.id());
    }
}

// Proposes another set of voters whose majority is also healthy.
void FaultTrials::change_roles(const Members& healthy) {
    Members voters;
    do {
        voters = some_of(members_, prng_.between(1, members_.size()), {});
    } while (!has_majority(healthy, voters));
    const auto& epoch = world_.observer().machine().globals().epochs.back();
    statemachine::ChangeMembers change{.based_on = epoch.number};
    for (const auto& member : epoch.members) {
        const Role role = voters.contains({member.id}) ? Role::voter : Role::learner;
        if (role == member.role) continue;
        change.changes.emplace_back(statemachine::SetRole{member.id, role});
    }
    if (change.changes.empty()) return;
    voters_.push_back(voters);
    world_.counters().count("voters changed while some suffered");
    world_.propose(*world_.find(*healthy.begin()), change);
}

void FaultTrials::heal_network() {
    for (const MemberId one : members_) {
        for (const MemberId other : members_) {
            if (world_.network().is_cut(one, other)) world_.mend(one, other);
        }
    }
}

void FaultTrials::heal_all() {
    heal_network();
    for (const MemberId id : members_) {
        world_.find(id)->heal();
        world_.find(id)->start();
    }
    unresponsive_.clear();
    crashed_.clear();
    frozen_.clear();
    end_trial();
}

// ---- A full disk --------------------------------------------------------------------------------

void FaultTrials::run_full_disk_trial() {
    const Roles roles = this->roles();
    if (roles.voters.size() < 3) return;
    const MemberId first = prng_.chance(60) ? leadership().member : MemberId{};
    Member& victim = *world_.find(*some_of(roles.voters, 1, first).begin());
    if (victim.id() == leadership().member) world_.counters().count("disk of a leader full");

    // A leader tries to hand over only at intervals.
    begin_trial(roles,
                election_timeouts(10) + second + 2 * core::Core::held_back_ms_max * millisecond);
    start_probes(false);
    victim.run_short(Disk::Shortage::full, forever);
    require_service(all_but({victim.id()}), "the others go on without a member whose disk is full");
    const auto has_yielded = [&victim] {
        return victim.is_up() && victim.disk_condition().cannot_write() &&
               victim.core().replica().role() != paxos::Role::leader;
    };
    while (!has_yielded()) {
        expect(world_.schedule().now() < began_ + time_limit_,
               "a member whose disk is full notices that, and does not keep leading");
        run_for(check_every);
    }
    // check() ends the run if one of these writes takes too long.
    const auto awaits_a_write = [since = world_.schedule().now()](const auto& service) {
        return service.second.served_at <= since;
    };
    while (std::ranges::any_of(services_, awaits_a_write)) run_for(check_every);
    heal_all();
}

// ---- A late promise -----------------------------------------------------------------------------

// A leader's last writes reach only the member that it transfers leadership to, and that
// successor's LeaderStart reaches no member. The third leader starts in the first of these slots
// without the successor's promise. When the promise arrives, it must propose the remaining slots
// again, and so it executes another leader's LeaderStart.
void FaultTrials::run_late_promise_trial() {
    const Roles roles = this->roles();
    const std::uint64_t alpha = world_.settings().alpha;
    const MemberId first = leadership().member;
    if (roles.voters.size() < 3 || alpha == 1 || !first) return;
    Members others = roles.voters;
    others.erase(first);
    const MemberId next = *some_of(others, 1, {}).begin();
    Member& leader = *world_.find(first);
    Member& successor = *world_.find(next);

    begin_trial(roles, forever);
    freeze(leader);
    cut_off(leader, all_but({next}));
    for (auto writes = prng_.between(1, std::min<std::uint64_t>(alpha - 1, 4)); writes > 0;
         --writes) {
        leader.call(write_at(leader), ignore_response);
    }
    run_for(20 * millisecond);
    leader.call(
        [next](core::Core& core, std::uint64_t ticket) {
            core.hand_over(ticket, {.to = next.number, .force = true}, 1'000);
        },
        ignore_response);
    run_until_another_leads(first);
    cut_off(successor, members_);
    run_for(50 * millisecond);

    successor.pause(forever);
    leader.crash();
    leader.heal();
    leader.start();
    heal_network();
    run_until_another_leads(next);
    successor.heal();
    run_for(election_timeouts(1));
    world_.counters().count("promise late");
    heal_all();
}

// Stops at the very event that elects the leader, while its first messages are still in flight.
void FaultTrials::run_until_another_leads(MemberId before) {
    const Time limit = world_.schedule().now() + election_timeouts(20);
    MemberId leads = before;
    while ((!leads || leads == before) && world_.schedule().run_next(limit)) {
        leads = leadership().member;
    }
}

// ---- Removing voters ----------------------------------------------------------------------------

void FaultTrials::run_removal_trial() {
    // Each lock-delay ends by a command, which would hold up the writes that are being timed.
    world_.demand_end_of_lock_delays();
    const Roles roles = this->roles();
    const Leadership before = leadership();
    if (roles.voters.size() == 1 || !before.member) return;
    const bool stays = prng_.chance(75);
    Members others = roles.voters;
    if (stays) others.erase(before.member);
    const std::uint64_t most = std::min(others.size(), roles.voters.size() - 1);
    const Members removed = some_of(others, prng_.between(1, most), before.member);

    // A command that finds the leader's queue full is retried after a second.
    begin_trial(roles, election_timeouts(stays ? 1 : 4) + (has_small_queue() ? 2 * second : 0));
    // The ordinary clients' commands would hold up the writes that are being timed.
    start_probes(false);
    require_service(all_but(removed), "writes hardly stop while voters leave");
    run_for(200 * millisecond);
    // A leadership transfer may have been in flight when the trial began.
    const bool still_leads = leadership() == before;
    statemachine::ChangeMembers change{
        .based_on = world_.observer().machine().globals().epochs.back().number};
    for (const MemberId id : removed) {
        change.changes.emplace_back(statemachine::RemoveMember{id.number});
    }
    world_.propose(*world_.find(*all_but(removed).begin()), change);
    run_for(election_timeouts(8) + 2 * second);
    if (stays && still_leads) {
        expect(leadership() == before, "no voter that was removed deposes a leader that stays");
        world_.counters().count("leader stayed while voters were removed");
    }
    end_trial();
}

// ---- Probe writes -------------------------------------------------------------------------------

Member::Ask FaultTrials::write_at(const Member& member) const {
    const core::Submission put{
        statemachine::PutKey{.key = "h" + std::to_string(member.id().number)},
        {},
        std::chrono::milliseconds(election_timeouts(4) / millisecond)};
    return [put](core::Core& core, std::uint64_t ticket) {
        core.submit(ticket, core::Submission(put));
    };
}

void FaultTrials::probe(Member& member) {
    member.call(
        write_at(member), [this, &member, trial = trial_, sent_at = world_.schedule().now()](
                              const core::Core*, const core::Turn::Answer* answer) {
            if (trial != trial_) return;
            if (answer != nullptr) {
                on_response(member, sent_at, std::get<core::Turn::Submitted>(*answer).result);
            }
            world_.schedule().after(probe_interval, [this, &member, trial] {
                if (trial == trial_) probe(member);
            });
        });
}

void FaultTrials::on_response(Member& member, Time sent_at, const core::SubmitResult& result) {
    if (const auto* failure = std::get_if<core::Failure>(&result)) {
        if (sent_at < began_ + time_limit_ || !lacks_quorum(member.id())) return;
        // The ordinary clients' commands also wait for a leader there, and may fill the queue.
        if (clients_running_ && failure->kind == core::Failure::Kind::overloaded) return;
        expect(failure->kind == core::Failure::Kind::no_leader,
               "a member without a majority says that there is no leader");
        return world_.counters().count("no leader, said a member without a majority");
    }
    const auto service = services_.find(member.id());
    if (service == services_.end()) return;
    check(service->second);
    service->second.served_at = world_.schedule().now();
    if (!has_small_queue()) return;
    // With a small queue, the other members may find it full repeatedly.
    for (auto& [id, other] : services_) other.served_at = service->second.served_at;
}

// ---- Checks -------------------------------------------------------------------------------------

void FaultTrials::run_for(Time lasts) {
    const Time until = world_.schedule().now() + lasts;
    while (world_.schedule().now() < until) {
        world_.run_until(std::min(until, world_.schedule().now() + check_every));
        check();
    }
}

void FaultTrials::check() {
    const Time now = world_.schedule().now();
    // A leader promotes joining members automatically.
    const Members voters = roles().voters;
    if (!voters_.empty() && voters_.back() != voters) voters_.push_back(voters);
    std::erase_if(unresponsive_,
                  [&](MemberId id) { return crashed_.contains(id) && world_.find(id)->is_up(); });
    for (auto& [id, service] : services_) {
        const Member& member = *world_.find(id);
        if (member.is_up() && member.core().status().ready) service.ready_at = now;
        if (is_left_out(id)) {
            world_.counters().count("healthy member left out by a leader that serves others");
            service = {now, now};
        }
        if (now > service.served_at + time_limit_) {
            world_.trace().line(now, id.number, "was served last at", service.served_at);
        }
        check(service);
    }
    if (now < began_ + time_limit_) return;
    for (const MemberId id : members_) {
        const Member& member = *world_.find(id);
        if (!member.is_up() || unresponsive_.contains(id)) continue;
        expect(!frozen_.contains(id) || member.core().replica().role() != paxos::Role::leader,
               "a leader whose disk is frozen yields");
        if (!lacks_quorum(id) || !member.core().status().ready) continue;
        world_.trace().line(now, id.number, "is ready, and hears",
                            member.core().replica().leader().number);
        throw Failure("a member without a majority is not ready");
    }
}

void FaultTrials::check(const Service& service) const {
    const Time now = world_.schedule().now();
    // The next write is sent after a pause, and one command of each client may precede it.
    const std::uint64_t first = clients_running_ ? world_.settings().clients : 0;
    const Time queue = (first + 1) * probe_interval;
    expect(now <= service.served_at + time_limit_ + queue, claim_);
    expect(now <= service.ready_at + time_limit_, "a member that serves is ready");
}

// Returns whether the member cannot reach the leader, although the leader has a quorum.
bool FaultTrials::is_left_out(MemberId member) const {
    const MemberId leader = leadership().member;
    if (!leader || can_reach(member, leader)) return false;
    return std::ranges::any_of(services_, [&](const auto& other) {
        return can_reach(other.first, leader) &&
               world_.schedule().now() < other.second.served_at + election_timeouts(1);
    });
}

bool FaultTrials::can_reach(MemberId from, MemberId to) const {
    return !unresponsive_.contains(from) && !unresponsive_.contains(to) &&
           !world_.network().is_cut(from, to);
}

// Returns whether the member cannot reach a majority, even through other members.
bool FaultTrials::lacks_quorum(MemberId member) const {
    Members group{member};
    for (std::size_t size = 0; size < group.size();) {
        size = group.size();
        for (const MemberId other : members_) {
            if (std::ranges::any_of(group, [&](MemberId one) { return can_reach(one, other); })) {
                group.insert(other);
            }
        }
    }
    return std::ranges::none_of(voters_,
                                [&](const Members& set) { return has_majority(group, set); });
}

}  // namespace gavel::simulation
