#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "statemachine/machine.h"
#include "tests/simulation/access_model.h"
#include "tests/simulation/job_model.h"
#include "tests/simulation/reached.h"

namespace gavel::simulation {

// Locks: who holds each, and in which order the others come to it. Kept by what commands ask for
// and are answered, and by what events tell: a queue is served from the front and only from there,
// so nobody overtakes and nobody starves; whoever asks again keeps his place; and a lock that its
// next one can have goes to him with the very command that makes it so.
class Turns {
public:
    // All must outlive it. Without a model everybody may wait.
    Turns(const statemachine::Machine& machine, Reached& reached,
          const AccessModel* access_model = nullptr, const JobModel* job_model = nullptr)
        : machine_(machine),
          reached_(reached),
          access_model_(access_model),
          job_model_(job_model) {}

    // The machine has just executed the entry.
    void check(const statemachine::Entry& entry, const statemachine::Applied& applied);

    // That session holds the lock with that token; 0: anybody does.
    bool is_live(const std::string& lock, statemachine::Token token,
                 statemachine::SessionId session) const;
    // That session was granted the lock with that token by then, and had it still.
    bool was_held(const std::string& lock, statemachine::Token token,
                  statemachine::SessionId session, statemachine::Revision at) const;
    // That session had ended by then, and commands were yet to free what it held.
    bool was_ending(statemachine::SessionId session, statemachine::Revision at) const {
        return ending_since_.contains(session) && ending_since_.at(session) <= at;
    }
    // The grant with that token was ended by force.
    bool was_broken(const std::string& lock, statemachine::Token token) const {
        return broken_.contains({lock, token});
    }

private:
    struct Waiting {
        statemachine::SessionId session{};
        statemachine::Revision attempt{};
        statemachine::LockMode mode{};
        std::uint64_t limit{};
    };
    struct Lock {
        std::map<statemachine::SessionId, statemachine::LockEvent> holders{};
        std::map<statemachine::Revision, Waiting> queue{};  // By place.
        statemachine::Token highest{};
        statemachine::Revision delayed_at{};  // 0: it is not delayed.
    };
    struct Asked {
        statemachine::SessionId session{};
        std::vector<statemachine::AcquireLocks::Wanted> locks{};
        bool waits{};
    };

    static Asked asked_by(const statemachine::Entry& entry, const statemachine::Outcome& outcome);
    void lose_the_ended(const statemachine::Command& command);
    void leave(const statemachine::Entry& entry, const statemachine::Applied& applied,
               const Asked& asked);
    void leave(const Asked& asked, const statemachine::LockHeld& held);
    void leave_wait(const statemachine::LeaveQueue& command, const statemachine::Outcome& outcome);
    void end_delay(const statemachine::Entry& entry, const statemachine::Outcome& outcome);
    void dequeue(statemachine::Revision place);

    void follow(const statemachine::Command& command, const statemachine::Applied& applied,
                const Asked& asked);
    void let_go(const statemachine::LockEvent& event, const statemachine::Command& command,
                statemachine::Revision now);
    void grant(const statemachine::LockEvent& event, const statemachine::Applied& applied,
               const Asked& asked);
    void grant_the_first(const statemachine::LockEvent& event, Lock& lock,
                         statemachine::Revision place);

    void answer(const statemachine::Applied& applied, const Asked& asked);
    void answer_queued(const statemachine::LockQueued& queued, const Asked& asked,
                       statemachine::Revision now);
    void answer_granted(const statemachine::LockGranted& granted, const Asked& asked) const;
    void check_held(const statemachine::LockHeld& held, const Asked& asked) const;
    void check_nobody_is_kept_waiting() const;
    void check_shown() const;
    void count_rare(const statemachine::Entry& entry, const statemachine::Applied& applied) const;

    bool fits(const Lock& lock, statemachine::LockMode mode, std::uint64_t limit) const;
    bool could_have(const Asked& asked) const;
    // 0: it does not wait there.
    statemachine::Revision place_of(const std::string& lock, statemachine::SessionId session) const;
    statemachine::Revision place_of(const Asked& asked) const;
    std::uint64_t position_of(const std::string& lock, statemachine::Revision place) const;

    const statemachine::Machine& machine_;
    Reached& reached_;
    const AccessModel* access_model_;
    const JobModel* job_model_;
    std::map<std::string, Lock> locks_;
    std::map<statemachine::Revision, std::set<std::string>> waits_;  // By place, the locks.
    std::map<statemachine::SessionId, statemachine::DurationMs> lock_delays_;
    std::map<statemachine::SessionId, statemachine::Revision> ending_since_;
    std::set<std::pair<std::string, statemachine::Token>> broken_;
    std::set<statemachine::SessionId> closed_;  // Ended by a client, and freed in portions.
    // When each grant ended.
    std::map<std::tuple<std::string, statemachine::Token, statemachine::SessionId>,
             statemachine::Revision>
        let_go_;
    std::map<std::string, statemachine::Token> expired_;  // Locks last released by an expiry.
};

}  // namespace gavel::simulation
