#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "base/prng.h"
#include "tests/simulation/member.h"

namespace gavel::simulation {

class World;

// Injects lasting faults, one trial at a time. The trials run after the cluster has been healed, so
// their time limits can be tight. While some members are faulty, a healthy majority must keep
// serving, and a member without a quorum must report that. Finally, voters are removed from a
// healthy cluster, which must hardly delay writes. Owned by the World.
class FaultTrials {
public:
    explicit FaultTrials(World& world);

    // Throws Failure if a check fails.
    void run();

private:
    using Members = std::set<paxos::MemberId>;
    struct Roles {
        Members voters{};
        Members learners{};
    };
    // The current leader, if there is one, and its ballot.
    struct Leadership {
        paxos::MemberId member{};
        paxos::Ballot ballot{};
        bool operator==(const Leadership&) const = default;
    };

    // The last times at which a member served a write and was ready. Both start at the time from
    // which service is required.
    struct Service {
        Time served_at{};
        Time ready_at{};
    };

    // Returns the roles in the newest epoch.
    Roles roles() const;
    Leadership leadership() const;
    Members some_of(const Members& members, std::uint64_t count, paxos::MemberId first);
    Time election_timeouts(std::uint64_t timeouts) const;
    bool has_small_queue() const;

    void begin_trial(const Roles& roles, Time time_limit);
    void end_trial();
    void start_probes(bool with_clients = true);
    // From now on, these members must serve one write after another. Otherwise the run fails with
    // `claim`.
    void require_service(const Members& members, const char* claim);

    void run_minority_fault_trial();
    void run_majority_fault_trial();
    Members with_learners(Members voters, const Members& learners);
    Members all_but(const Members& victims) const;
    void inject_fault(Member& victim);
    void freeze(Member& victim);
    void make_unresponsive(Member& victim);
    void cut_off(Member& victim, const Members& from);
    void change_roles(const Members& healthy);
    void heal_network();
    void heal_all();
    void run_full_disk_trial();
    void run_late_promise_trial();
    void run_until_another_leads(paxos::MemberId before);
    void run_removal_trial();

    Member::Ask write_at(const Member& member) const;
    void probe(Member& member);
    void on_response(Member& member, Time sent_at, const core::SubmitResult& result);
    void run_for(Time lasts);
    void check();
    void check(const Service& service) const;
    bool is_left_out(paxos::MemberId member) const;
    bool lacks_quorum(paxos::MemberId member) const;
    bool can_reach(paxos::MemberId from, paxos::MemberId to) const;

    World& world_;
    Prng prng_;
    std::uint64_t trial_ = 0;  // Responses from an earlier trial are ignored.
    Members members_;
    bool clients_running_ = false;
    // This holds each set of voters that may be in effect during the trial.
    std::vector<Members> voters_;
    Members unresponsive_;  // These members are down or paused.
    // These unresponsive members are down. A restart that was scheduled earlier may bring one back.
    Members crashed_{};
    Members frozen_;  // The disks of these members are frozen.
    Time began_ = 0;
    Time time_limit_ = 0;
    const char* claim_ = "";
    std::map<paxos::MemberId, Service> services_;  // These members must serve writes.
};

}  // namespace gavel::simulation
