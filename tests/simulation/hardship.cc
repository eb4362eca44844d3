#include "tests/simulation/hardship.h"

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

// An idle cluster notices nothing: writes follow one another.
constexpr Time ask_again_after = 50 * millisecond;
constexpr Time check_every = 50 * millisecond;
constexpr Time for_good = 1'000'000 * second;

void whatever(const core::Core*, const core::Turn::Answer*) {}

bool has_majority(const std::set<MemberId>& some, const std::set<MemberId>& voters) {
    const auto count =
        std::ranges::count_if(voters, [&](MemberId id) { return some.contains(id); });
    return static_cast<std::size_t>(count) * 2 > voters.size();
}

}  // namespace

Hardship::Hardship(World& world)
    : world_(world), prng_(world.settings().seed ^ 0x6861'7264'7368'6970ULL) {}

void Hardship::run() {
    const Settings& settings = world_.settings();
    if (settings.sabotage != Sabotage::none) return;
    // Whoever was down when all was healed is to be started at its time, what leaders said long ago
    // is to have arrived, and what disks began while they stalled is to be done: not during a
    // trial. To install a state takes four times as long as the log.
    const Time started =
        settings.chaos + std::max(2 * settings.down_for, 4UL * 2 * settings.stall_lasts);
    world_.run_until(
        std::max({world_.schedule().now(), started, world_.network().troubled_until()}));
    if (prng_.chance(30)) let_a_promise_come_late();
    if (prng_.chance(75)) {
        let_a_minority_suffer();
    } else {
        let_a_majority_suffer();
    }
    remove_some();
}

Time Hardship::elections(std::uint64_t timeouts) const {
    return timeouts * world_.settings().election_timeout_ms * millisecond;
}

bool Hardship::is_narrow() const { return world_.settings().core_limits.queued_commands < 100; }

// ---- Who ----------------------------------------------------------------------------------------

Hardship::Roles Hardship::roles() const {
    Roles roles;
    for (const auto& member : world_.observer().machine().globals().epochs.back().members) {
        (member.role == Role::voter ? roles.voters : roles.learners).insert({member.id});
    }
    return roles;
}

Hardship::Leadership Hardship::leadership() const {
    Leadership newest;
    for (const auto& member : world_.members()) {
        if (!member->is_up()) continue;
        const auto& replica = member->core().replica();
        if (replica.role() != paxos::Role::leader || replica.ballot() < newest.ballot) continue;
        newest = {member->id(), replica.ballot()};
    }
    return newest;
}

// `first` is one of them, if it is there at all.
Hardship::Members Hardship::some_of(const Members& members, std::uint64_t count, MemberId first) {
    Members some;
    if (count > 0 && members.contains(first)) some.insert(first);
    while (some.size() < std::min<std::uint64_t>(count, members.size())) {
        some.insert(
            *std::next(members.begin(), static_cast<std::ptrdiff_t>(prng_.below(members.size()))));
    }
    return some;
}

Hardship::Members Hardship::with_learners(Members voters, const Members& learners) {
    for (const MemberId learner : learners) {
        if (prng_.chance(25)) voters.insert(learner);
    }
    return voters;
}

Hardship::Members Hardship::all_but(const Members& victims) const {
    Members others;
    std::ranges::set_difference(everyone_, victims, std::inserter(others, others.end()));
    return others;
}

// ---- A trial ------------------------------------------------------------------------------------

void Hardship::begin_trial(const Roles& roles, Time patience) {
    ++trial_;
    patience_ = patience;
    voters_ = {roles.voters};
    everyone_ = roles.voters;
    everyone_.insert(roles.learners.begin(), roles.learners.end());
    began_ = world_.schedule().now();
    world_.trace().line(began_, "trial", trial_, "of", everyone_.size());
}

void Hardship::end_trial() {
    ++trial_;
    services_.clear();
    world_.finish_clients();
    world_.trace().line(world_.schedule().now(), "trial ends");
    world_.demand_agreement();
    // Who was paused may have something to say still.
    world_.run_until(world_.schedule().now() + elections(4) + second);
}

// Those of half the trials keep sessions and locks meanwhile, too: what a client believes must
// hold.
void Hardship::ask_everyone(bool beside_clients) {
    clients_go_on_ = beside_clients && prng_.chance(50);
    if (clients_go_on_) {
        world_.let_clients_go_on();
        world_.counters().count("clients went on through a trial");
    }
    for (const MemberId id : everyone_) ask(*world_.find(id));
}

void Hardship::demand_service(const Members& members, const char* claim) {
    claim_ = claim;
    began_ = world_.schedule().now();
    for (const MemberId id : members) services_[id] = {began_, began_};
}

// ---- Some suffer --------------------------------------------------------------------------------

void Hardship::let_a_minority_suffer() {
    const Roles roles = this->roles();
    const Leadership before = leadership();
    const MemberId first = prng_.chance(60) ? before.member : MemberId{};
    const Members victims =
        with_learners(some_of(roles.voters, prng_.between(0, (roles.voters.size() - 1) / 2), first),
                      roles.learners);
    if (victims.empty()) return;

    begin_trial(roles, elections(10) + second);
    ask_everyone();
    run_for(prng_.below(500) * millisecond);
    const Members well = all_but(victims);
    for (const MemberId id : victims) afflict(*world_.find(id));
    demand_service(well, "a majority that is well goes on, whatever the others suffer");
    if (prng_.chance(30)) {
        run_for(prng_.below(3 * elections(1)));
        change_roles(well);
        run_for(2 * patience_);
    } else {
        run_for(2 * patience_);
        if (well.contains(before.member)) {
            expect(leadership() == before, "whoever suffers deposes no leader that is well");
            world_.counters().count("healthy leader kept while others suffered");
        }
    }
    world_.counters().count("minority suffered");
    relieve_all();
}

// The rest are without a majority, and so are all if the victims are not in touch either.
void Hardship::let_a_majority_suffer() {
    const Roles roles = this->roles();
    const std::uint64_t size = roles.voters.size();
    if (size == 1) return;
    begin_trial(roles, elections(10) + second);
    ask_everyone();
    run_for(prng_.below(500) * millisecond);
    const Members victims = with_learners(
        some_of(roles.voters, prng_.between((size + 1) / 2, size - 1), {}), roles.learners);
    for (const MemberId id : victims) {
        Member& victim = *world_.find(id);
        if (prng_.chance(50)) {
            silence(victim);
        } else {
            cut_off(victim, all_but(victims));
        }
    }
    began_ = world_.schedule().now();
    run_for(2 * patience_);
    world_.counters().count("majority suffered");
    relieve_all();
}

void Hardship::afflict(Member& victim) {
    const std::uint64_t dice = prng_.below(10);
    if (dice < 2) return silence(victim);
    if (dice < 4) return cut_off(victim, everyone_);
    if (dice < 8) freeze(victim);
    if (dice >= 6) cut_off(victim, some_of(everyone_, prng_.between(1, everyone_.size() - 1), {}));
}

void Hardship::freeze(Member& victim) {
    const bool leads = victim.id() == leadership().member;
    world_.counters().count(leads ? "disk of a leader frozen" : "disk frozen");
    victim.freeze_disk();
    frozen_.insert(victim.id());
}

void Hardship::silence(Member& victim) {
    silent_.insert(victim.id());
    if (prng_.chance(50)) return victim.pause(for_good);
    crashed_.insert(victim.id());
    victim.crash();
    if (prng_.chance(50)) return;  // Its machine is gone, too: nobody is told.
    for (const MemberId other : everyone_) {
        if (other != victim.id()) world_.find(other)->peer_died(victim.id());
    }
}

void Hardship::cut_off(Member& victim, const Members& from) {
    for (const MemberId other : from) {
        if (other == victim.id()) continue;
        world_.trace().line(world_.schedule().now(), "cut", victim.id().number, other.number);
        world_.network().cut(victim.id(), other);
        world_.network().cut(other, victim.id());
    }
}

// Other voters, of whom a majority is well, too.
void Hardship::change_roles(const Members& well) {
    Members voters;
    do {
        voters = some_of(everyone_, prng_.between(1, everyone_.size()), {});
    } while (!has_majority(well, voters));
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
    world_.propose(*world_.find(*well.begin()), change);
}

void Hardship::mend_network() {
    for (const MemberId one : everyone_) {
        for (const MemberId other : everyone_) {
            if (world_.network().is_cut(one, other)) world_.mend(one, other);
        }
    }
}

void Hardship::relieve_all() {
    mend_network();
    for (const MemberId id : everyone_) {
        world_.find(id)->heal();
        world_.find(id)->start();
    }
    silent_.clear();
    crashed_.clear();
    frozen_.clear();
    end_trial();
}

// ---- A promise comes late -----------------------------------------------------------------------

// The last writes of a leader reach only the one that it hands over to, and what that one begins
// with reaches nobody. The next leader begins without its promise, in the first of these slots;
// when the promise comes it has to propose the rest again, and so executes what another leader
// began with.
void Hardship::let_a_promise_come_late() {
    const Roles roles = this->roles();
    const std::uint64_t alpha = world_.settings().alpha;
    const MemberId first = leadership().member;
    if (roles.voters.size() < 3 || alpha == 1 || !first) return;
    Members others = roles.voters;
    others.erase(first);
    const MemberId next = *some_of(others, 1, {}).begin();
    Member& leader = *world_.find(first);
    Member& successor = *world_.find(next);

    begin_trial(roles, for_good);
    freeze(leader);
    cut_off(leader, all_but({next}));
    for (auto writes = prng_.between(1, std::min<std::uint64_t>(alpha - 1, 4)); writes > 0;
         --writes) {
        leader.call(write_at(leader), whatever);
    }
    run_for(20 * millisecond);
    leader.call(
        [next](core::Core& core, std::uint64_t ticket) {
            core.hand_over(ticket, {.to = next.number, .force = true}, 1'000);
        },
        whatever);
    run_until_another_leads(first);
    cut_off(successor, everyone_);
    run_for(50 * millisecond);

    successor.pause(for_good);
    leader.crash();
    leader.heal();
    leader.start();
    mend_network();
    run_until_another_leads(next);
    successor.heal();
    run_for(elections(1));
    world_.counters().count("promise late");
    relieve_all();
}

// Up to the very event: what it says first is still on its way.
void Hardship::run_until_another_leads(MemberId before) {
    const Time limit = world_.schedule().now() + elections(20);
    MemberId leads = before;
    while ((!leads || leads == before) && world_.schedule().run_next(limit)) {
        leads = leadership().member;
    }
}

// ---- Some leave ---------------------------------------------------------------------------------

void Hardship::remove_some() {
    // Each ends by a command, which would stand before the writes whose time is taken.
    world_.demand_end_of_lock_delays();
    const Roles roles = this->roles();
    const Leadership before = leadership();
    if (roles.voters.size() == 1 || !before.member) return;
    const bool stays = prng_.chance(75);
    Members others = roles.voters;
    if (stays) others.erase(before.member);
    const std::uint64_t most = std::min(others.size(), roles.voters.size() - 1);
    const Members removed = some_of(others, prng_.between(1, most), before.member);

    // What finds the leader's queue full is sent again after a second.
    begin_trial(roles, elections(stays ? 1 : 4) + (is_narrow() ? 2 * second : 0));
    ask_everyone(false);  // What they ask would stand before the writes whose time is taken.
    demand_service(all_but(removed), "writes hardly stop while voters leave");
    run_for(200 * millisecond);
    statemachine::ChangeMembers change{
        .based_on = world_.observer().machine().globals().epochs.back().number};
    for (const MemberId id : removed) {
        change.changes.emplace_back(statemachine::RemoveMember{id.number});
    }
    world_.propose(*world_.find(*all_but(removed).begin()), change);
    run_for(elections(8) + 2 * second);
    if (stays) {
        expect(leadership() == before, "no voter that was removed deposes a leader that stays");
        world_.counters().count("leader stayed while voters were removed");
    }
    end_trial();
}

// ---- What is asked ------------------------------------------------------------------------------

Member::Ask Hardship::write_at(const Member& member) const {
    const core::Submission put{
        statemachine::PutKey{.key = "h" + std::to_string(member.id().number)},
        {},
        std::chrono::milliseconds(elections(4) / millisecond)};
    return [put](core::Core& core, std::uint64_t ticket) {
        core.submit(ticket, core::Submission(put));
    };
}

void Hardship::ask(Member& member) {
    member.call(write_at(member), [this, &member, trial = trial_, asked = world_.schedule().now()](
                                      const core::Core*, const core::Turn::Answer* answer) {
        if (trial != trial_) return;
        if (answer != nullptr) {
            on_answer(member, asked, std::get<core::Turn::Submitted>(*answer).result);
        }
        world_.schedule().after(ask_again_after, [this, &member, trial] {
            if (trial == trial_) ask(member);
        });
    });
}

void Hardship::on_answer(Member& member, Time asked, const core::SubmitResult& result) {
    if (const auto* failure = std::get_if<core::Failure>(&result)) {
        if (asked < began_ + patience_ || !is_helpless(member.id())) return;
        // Others wait there for a leader, too.
        if (clients_go_on_ && failure->kind == core::Failure::Kind::overloaded) return;
        expect(failure->kind == core::Failure::Kind::no_leader,
               "a member without a majority says that there is no leader");
        return world_.counters().count("no leader, said a member without a majority");
    }
    const auto service = services_.find(member.id());
    if (service == services_.end()) return;
    check(service->second);
    service->second.served_at = world_.schedule().now();
    if (!is_narrow()) return;
    // Others may find the leader's queue full, again and again.
    for (auto& [id, other] : services_) other.served_at = service->second.served_at;
}

// ---- What must hold -----------------------------------------------------------------------------

void Hardship::run_for(Time lasts) {
    const Time until = world_.schedule().now() + lasts;
    while (world_.schedule().now() < until) {
        world_.run_until(std::min(until, world_.schedule().now() + check_every));
        check();
    }
}

void Hardship::check() {
    const Time now = world_.schedule().now();
    // A leader promotes newcomers by itself.
    const Members voters = roles().voters;
    if (!voters_.empty() && voters_.back() != voters) voters_.push_back(voters);
    std::erase_if(silent_,
                  [&](MemberId id) { return crashed_.contains(id) && world_.find(id)->is_up(); });
    for (auto& [id, service] : services_) {
        const Member& member = *world_.find(id);
        if (member.is_up() && member.core().status().ready) service.ready_at = now;
        if (is_left_out(id)) {
            world_.counters().count("healthy member left out by a leader that serves others");
            service = {now, now};
        }
        if (now > service.served_at + patience_) {
            world_.trace().line(now, id.number, "was served last at", service.served_at);
        }
        check(service);
    }
    if (now < began_ + patience_) return;
    for (const MemberId id : everyone_) {
        const Member& member = *world_.find(id);
        if (!member.is_up() || silent_.contains(id)) continue;
        expect(!frozen_.contains(id) || member.core().replica().role() != paxos::Role::leader,
               "a leader whose disk is frozen yields");
        if (!is_helpless(id) || !member.core().status().ready) continue;
        world_.trace().line(now, id.number, "is ready, and hears",
                            member.core().replica().leader().number);
        throw Failure("a member without a majority is not ready");
    }
}

void Hardship::check(const Service& service) const {
    const Time now = world_.schedule().now();
    // The next write is asked for a little later, and one command of each client may come first.
    const std::uint64_t first = clients_go_on_ ? world_.settings().clients : 0;
    const Time queue = (first + 1) * ask_again_after;
    expect(now <= service.served_at + patience_ + queue, claim_);
    expect(now <= service.ready_at + patience_, "a member that serves is ready");
}

// The leader cannot be reached from there, and has a majority all the same.
bool Hardship::is_left_out(MemberId member) const {
    const MemberId leader = leadership().member;
    if (!leader || is_reached(member, leader)) return false;
    return std::ranges::any_of(services_, [&](const auto& other) {
        return is_reached(other.first, leader) &&
               world_.schedule().now() < other.second.served_at + elections(1);
    });
}

bool Hardship::is_reached(MemberId from, MemberId to) const {
    return !silent_.contains(from) && !silent_.contains(to) && !world_.network().is_cut(from, to);
}

// It reaches no majority, not by way of others either.
bool Hardship::is_helpless(MemberId member) const {
    Members group{member};
    for (std::size_t size = 0; size < group.size();) {
        size = group.size();
        for (const MemberId other : everyone_) {
            if (std::ranges::any_of(group, [&](MemberId one) { return is_reached(one, other); })) {
                group.insert(other);
            }
        }
    }
    return std::ranges::none_of(voters_,
                                [&](const Members& set) { return has_majority(group, set); });
}

}  // namespace gavel::simulation
