#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "paxos/types.h"
#include "statemachine/machine.h"

namespace gavel::core {

// Returns whether the waiter's latest acquire is the one that opened its session. Its client may
// not know the session yet, so the session's TTL does not run.
inline bool is_opening_wait(const statemachine::Waiter& waiter) {
    return waiter.session == waiter.attempt;
}

// What a leader times for the state: sessions' leases, waits for locks, lock-delays. Volatile: a
// new leader begins with full times from the state as its LeaderStart left it, so that nothing is
// taken away early, whatever any clock says.
//
// A lease counts from the first tick after its renewal: the time known in between is that of an
// earlier tick, from before the client even asked.
//
// However many sessions lapse at once, their end is smeared: in batches, of which few are under way
// at a time. One that waits for its turn may still be renewed.
class LeaseBook {
public:
    struct Pace {
        std::size_t commands = 64;       // Given out at one time.
        std::size_t sessions = 128;      // That lapse by one of them.
        std::size_t batches = 2;         // Of such, given out and not executed yet.
        std::size_t looked_at = 10'000;  // Leases at one time, most of which were renewed.
    };

    // Forgets everything, then gives every session and wait its full time, and every lock-delay
    // what is left of it.
    void start(const statemachine::Machine& machine, paxos::Tick now);
    void clear();

    // The session has its full time. One without a TTL has no end, or that of its member.
    void begin(const statemachine::Session& session, paxos::Tick now);
    // The sessions lapse that have nothing but such a member to tell that their clients live.
    void end_those_of(const std::function<bool(statemachine::MemberNumber)>& is_silent);
    // A session was opened, or a keep-alive was confirmed. False: its expiry is proposed already.
    bool renew(statemachine::SessionId session, std::uint64_t ttl_ms, paxos::Tick now);
    // A session was opened by an acquire that waits. Its client does not know it and cannot keep it
    // alive before the grant, from which on it has its full time; until then it lives as long as it
    // may wait, and until the end of that wait is executed.
    void hold(statemachine::SessionId session, std::uint64_t ttl_ms, std::uint64_t wait_ms,
              paxos::Tick now);
    // Starts the TTL of such a session. Any other session is left as it is.
    void on_grant(statemachine::SessionId session, paxos::Tick now);
    // A command may have ended the session, or was to and left it as it was.
    void on_ended(statemachine::SessionId session, const statemachine::Machine& machine);
    // A batch that was given out since start() is executed.
    void on_batch_executed();
    // Somebody waits at that place, from now on; a later attempt replaces the earlier one's time.
    void add_wait(const statemachine::Waiter& waiter, paxos::Tick now);
    void end_wait(statemachine::Revision place);
    // The lock-delay of a holder who lapsed just now. One that began earlier may end later.
    void add_delay(const statemachine::Lock& lock, statemachine::DurationMs delay, paxos::Tick now);
    void end_delay(const std::string& lock);
    // Delays of keys began just now. A new leader gives those that run their full time.
    void add_delays(const statemachine::EndKeyDelays& end, paxos::Tick now);

    // Time passed: what was renewed or delayed since the last tick counts from now.
    void on_tick(paxos::Tick now);

    // Commands that are due, as many as the pace allows; each is given out once.
    std::vector<statemachine::Command> due(paxos::Tick now, const Pace& pace,
                                           statemachine::Revision leader_start);

    // Milliseconds until the session lapses, 0 when its expiry is proposed; none: it is not known.
    std::optional<statemachine::DurationMs> expires_in(statemachine::SessionId session,
                                                       paxos::Tick now) const;

private:
    struct Lease {
        paxos::Tick deadline{};
        paxos::Tick alarm{};                  // When its alarm goes off.
        std::uint64_t ttl_once_granted_ms{};  // Of one that is held; else 0.
        bool expiring{};
        bool has_no_ttl{};
        statemachine::MemberNumber member{};  // That it ends with; 0: none.
    };
    struct Renewal {
        statemachine::SessionId session{};
        std::uint64_t ttl_ms{};
    };
    // A place, a lock, or delays of keys.
    using Timed = std::variant<statemachine::Revision, std::string, statemachine::EndKeyDelays>;
    struct Timer {
        paxos::Tick at{};
        std::variant<statemachine::LeaveQueue, statemachine::EndLockDelay,
                     statemachine::EndKeyDelays>
            command{};
    };

    void set_timer(Timed what, Timer timer);
    void end_timer(const Timed& what);
    void set_alarm(statemachine::SessionId session, Lease& lease);
    bool may_yet_be_granted(statemachine::SessionId session, paxos::Tick now) const;
    std::vector<statemachine::SessionId> lapsed(paxos::Tick now, const Pace& pace);

    std::map<statemachine::SessionId, Lease> leases_;
    std::set<std::pair<statemachine::MemberNumber, statemachine::SessionId>> with_members_;
    std::vector<Renewal> renewals_;                                       // Since the last tick.
    std::vector<std::pair<Timed, statemachine::DurationMs>> new_delays_;  // Likewise.
    // A session has one alarm, and none once its expiry is proposed; when it goes off early,
    // because of renewals, it is set anew.
    std::set<std::pair<paxos::Tick, statemachine::SessionId>> alarms_;
    // Ended, or proposed to be, and left over by the command.
    std::set<statemachine::SessionId> unfinished_;
    std::size_t batches_ = 0;  // Under way.
    // Of what is waited for and under delay now, and of nothing else.
    std::map<Timed, Timer> timers_;
    std::set<std::pair<paxos::Tick, Timed>> timers_by_time_;
    std::set<statemachine::Revision> ending_waits_;  // Their ends are given out, and not executed.
};

}  // namespace gavel::core
