#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "base/prng.h"
#include "tests/simulation/member.h"

namespace gavel::simulation {

class World;

// Faults that last, one trial after another. They come once all else is well, so that the bounds
// can be tight.
//
// Some members suffer: a majority that does not goes on without them, and whoever is without
// a majority says so. Then voters are removed from a healthy cluster, which hardly feels it.
class Hardship {
public:
    explicit Hardship(World& world);

    // Throws Failure.
    void run();

private:
    using Members = std::set<paxos::MemberId>;
    struct Roles {
        Members voters{};
        Members learners{};
    };
    // Who leads, if anybody does, and since which ballot.
    struct Leadership {
        paxos::MemberId member{};
        paxos::Ballot ballot{};
        bool operator==(const Leadership&) const = default;
    };

    // When it last did what it should, or since when it can.
    struct Service {
        Time served_at{};
        Time ready_at{};
    };

    // By the newest epoch.
    Roles roles() const;
    Leadership leadership() const;
    Members some_of(const Members& members, std::uint64_t count, paxos::MemberId first);
    Time elections(std::uint64_t timeouts) const;
    bool is_narrow() const;  // The leader's queue.

    void begin_trial(const Roles& roles, Time patience);
    void end_trial();
    void ask_everyone(bool beside_clients = true);
    // Writes are to be served there, one after the other, from now on; or the claim does not hold.
    void demand_service(const Members& members, const char* claim);

    void let_a_minority_suffer();
    void let_a_majority_suffer();
    Members with_learners(Members voters, const Members& learners);
    Members all_but(const Members& victims) const;
    void afflict(Member& victim);
    void freeze(Member& victim);
    void silence(Member& victim);
    void cut_off(Member& victim, const Members& from);
    void change_roles(const Members& well);
    void mend_network();
    void relieve_all();
    void let_a_promise_come_late();
    void run_until_another_leads(paxos::MemberId before);
    void remove_some();

    Member::Ask write_at(const Member& member) const;
    void ask(Member& member);
    void on_answer(Member& member, Time asked, const core::SubmitResult& result);
    void run_for(Time lasts);
    void check();
    void check(const Service& service) const;
    bool is_left_out(paxos::MemberId member) const;
    bool is_helpless(paxos::MemberId member) const;
    bool is_reached(paxos::MemberId from, paxos::MemberId to) const;

    World& world_;
    Prng prng_;
    std::uint64_t trial_ = 0;  // Answers of an earlier one do not count.
    Members everyone_;
    bool clients_go_on_ = false;
    std::vector<Members> voters_;  // Of each set that may govern during the trial.
    Members silent_;               // Down, or paused.
    Members crashed_{};  // Of the silent ones: a start that was due before brings one back.
    Members frozen_;     // Their disks.
    Time began_ = 0;
    Time patience_ = 0;
    const char* claim_ = "";
    std::map<paxos::MemberId, Service> services_;  // Where writes are to be served.
};

}  // namespace gavel::simulation
