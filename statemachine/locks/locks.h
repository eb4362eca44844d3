#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "statemachine/commands.h"
#include "statemachine/containers/name_index.h"
#include "statemachine/jobs/jobs.h"
#include "statemachine/limits.h"
#include "statemachine/locks/claims.h"
#include "statemachine/locks/lock_activity.h"
#include "statemachine/locks/wait_queue.h"
#include "statemachine/sessions.h"
#include "statemachine/step.h"
#include "statemachine/views.h"

namespace gavel::statemachine {

// The locks: who holds each, who waits in which order, and how it was last released.
//
// A lock has one exclusive holder, or some that share it, at most as many as its limit says; the
// limit is that of whoever shares it or waits to, and goes with the last of them. Its queue is
// served strictly from the front: whoever stands behind somebody that cannot be granted the lock
// yet waits, too, so that readers do not starve a writer. An acquire of several locks stands in the
// queue of each and is granted all of them once it is at the front of each and each would do.
//
// A lock that nobody holds or waits for, and that is not under the delay after a lapsed holder, is
// idle: remembered for its last release until newer ones need the room. All operations take one
// lock's queue as O(log n).
class Locks {
public:
    Locks(const Limits& limits, const Globals& globals, Sessions& sessions, Jobs& jobs)
        : limits_(limits), globals_(globals), sessions_(sessions), jobs_(jobs) {}

    // `idempotency_key` is the command's own, to be settled when the wait ends; may be empty.
    Outcome acquire(Step& step, const AcquireLock& command, std::string_view idempotency_key);
    Outcome acquire(Step& step, const AcquireLocks& command, std::string_view idempotency_key);
    Outcome release(Step& step, const ReleaseLock& command);
    Outcome leave_queue(Step& step, const LeaveQueue& command);
    Outcome forget_job(Step& step, const ForgetJob& command);
    void end_delay(Step& step, const EndLockDelay& command);
    // See Session::dismissed. Others move up by hand_on() with the names added to `touched`.
    void dismiss(Step& step, SessionId session, const std::string& author,
                 const std::string& reason, std::vector<std::string>& touched);
    using Names = std::vector<std::string>;
    // The session has ended: it leaves the queues that it stands in, and lets go of what it held,
    // at most so many locks of it; gives how many. `delay` is how long they stay with nobody.
    // Others move up by hand_on() with the names that were added to `touched`.
    void leave_queues(Step& step, SessionId session, Names& touched);
    std::size_t free_held(Step& step, SessionId session, ReleaseReason reason, DurationMs delay,
                          std::size_t most, Names& touched);
    void hand_on(Step& step, Names touched);
    // The level has risen and may let more sessions share a lock, or the pause is over.
    void hand_on_all(Step& step);
    // If that attempt still waits there, it does so by the step's caller and member from now on.
    void change_asker(Step& step, const std::string& lock, SessionId session, Revision attempt);
    // Ends the waits that `may_keep_waiting` refuses. Others move up only by hand_on(), so that
    // none of these is granted anything on the way.
    void end_waits(Step& step, const std::function<bool(const Waiter&)>& may_keep_waiting,
                   Names& touched);

    // Locks, holders and waiters in any order; finish_load() then connects them.
    void load(Ptr<Lock> lock, RowMeasure measure);
    void load(Ptr<Holder> holder, RowMeasure measure);
    void load(Ptr<Waiter> waiter);
    // False: they do not fit together.
    [[nodiscard]] bool finish_load();

    // Whether that session holds the lock with that token; 0: anybody.
    bool is_live(std::string_view name, Token token, SessionId session) const {
        return session == 0 ? holder_with(name, token) != nullptr
                            : claims_.token(session, name) == token;
    }
    bool is_live(const Guard& guard) const;
    Token live_token(std::string_view name) const;  // The latest one; 0: nobody has the lock.
    Ptr<Holder> holder_with(std::string_view name, Token token) const;
    Ptr<Holder> holder(std::string_view name, SessionId session) const;
    Ptr<Waiter> waiter(std::string_view name, SessionId session) const;
    std::vector<SessionId> holders_meant_by(const ReleaseLock& command) const;  // Of force.
    std::optional<LockView> find(std::string_view name, LockShown shown) const;
    std::size_t queue_length(std::string_view name) const;
    std::size_t contender_count(std::string_view name) const;  // Its holders and waiters.
    Revision place(std::string_view name, SessionId session) const {
        return claims_.place(session, name).value_or(0);
    }
    Revision attempt(std::string_view name, SessionId session) const;
    std::uint64_t position(std::string_view name, SessionId session) const;
    std::vector<LockView> list(std::string_view prefix, std::string_view after, std::size_t limit,
                               LockShown shown) const;
    std::vector<LockView> list_waited(std::string_view prefix, std::string_view after,
                                      std::size_t limit, LockShown shown) const;
    const LockActivity& lock_activity() const { return activity_; }
    std::vector<Ptr<Waiter>> waiters() const;
    std::vector<Ptr<Lock>> delayed() const;
    const Claim& claim_of(SessionId session) const { return claims_.of(session); }
    bool has_waiters() const { return waiting_ != 0; }
    void add_charges(UsageLedger& usage) const;
    void append_rows(std::vector<Row>& rows) const;
    // `reserve` is the amount by which operators may have exceeded the limits.
    void check_invariants(std::size_t reserve) const;

private:
    using Wanted = AcquireLocks::Wanted;
    struct Held {
        Ptr<Holder> holder{};
        RowMeasure measure{};
    };
    using Holders = std::map<std::pair<Token, SessionId>, Held>;
    struct Entry {
        Ptr<Lock> record{};  // Null: there is nothing to remember.
        RowMeasure measure{};
        Holders holders{};
        WaitQueue queue{};
        std::size_t sharing{};  // Who share it or wait to.
        std::uint64_t limit{};  // Theirs.
    };
    using Table = NamedTable<Entry>;
    struct Asked {  // An acquire.
        SessionId session{};
        std::span<const Wanted> locks{};
        const LockDetails& details;
        DurationMs wait{};
        DurationMs ttl{};
        DurationMs leave_after{};
        std::string_view idempotency_key{};
        std::string_view session_name{};
        DurationMs lock_delay{};
    };
    struct Letting {  // Why and how a holder lets go.
        ReleaseReason reason{};
        DurationMs delay{};
        std::string_view author{};
        std::string_view comment{};
        std::string_view identity{};
        const ReleaseLock* release{};  // This is null unless the holder itself releases the lock.
    };

    // locks.cc
    Outcome acquire(Step& step, const Asked& asked);
    std::optional<Outcome> from_before(Step& step, const Asked& asked);
    Outcome take(Step& step, const Asked& asked);
    Outcome enqueue(Step& step, const Asked& asked, const std::string& blocked);
    Outcome ask_again(Step& step, Revision place, const Asked& asked);
    std::optional<Outcome> no_room_to_wait(const Step& step, const Asked& asked) const;
    bool has_room_to_hold(const Step& step, std::size_t more) const;
    bool has_room_for_claims(const Step& step, std::size_t more) const;
    using Amount = IdentityUsage (*)(std::uint64_t bytes, DurationMs lock_delay);
    std::optional<LimitReached> exceeded_own_limit(const Step& step, const Asked& asked,
                                                   Amount amount) const;
    std::optional<LimitReached> exceeded_own_limit(const Step& step, const Asked& asked,
                                                   const Waiter& replaced) const;
    Charge charge_for(const Waiter& waiter) const {
        return charge_of(sessions_.at(waiter.session), waiter);
    }
    SessionId session_of(Step& step, const Asked& asked);
    static OpenSession opening_of(const Asked& asked);
    bool is_delayed(const Entry& entry) const;
    bool is_paused() const { return globals_.locks_paused_until != 0; }
    bool fits(const Entry& entry, LockMode mode, std::uint64_t limit) const;
    std::size_t capacity(std::uint64_t limit) const;
    const std::string* blocked(const Asked& asked) const;
    LockHeld refusal(std::string_view name, std::uint64_t position, bool one_of_several) const;
    std::vector<Table::iterator> parts_of(Table::iterator at, Revision place);
    Table::iterator wake(const std::string& name);

    // locks_letting_go.cc
    Outcome break_lock(Step& step, Table::iterator at, const ReleaseLock& command);
    std::optional<Outcome> release_held(Step& step, Table::iterator at, const ReleaseLock& command);
    LockHeld give_up(Step& step, Table::iterator at, Revision place, Names& touched);
    Ptr<Waiter> dequeue(Step& step, Table::iterator at, Revision place, Names& touched);
    void settle(Step& step, Ptr<Waiter> waiter, const Outcome& outcome) const;
    // `identity` is the one that asked for the lock.
    const Holder& grant(Step& step, Table::iterator at, Holder holder, IdentityId identity);
    void vacate(Step& step, Table::iterator at, SessionId session, Letting letting);
    bool is_next(Table::iterator at, Revision place);
    void hand_on_to(Step& step, Table::iterator at, Revision place, Names& touched);
    void delay(Step& step, Table::iterator at, DurationMs delay, IdentityId owner = anonymous_id);
    void rest(Step& step, Table::iterator at);
    void store(Step& step, Table::iterator at, Lock lock);

    // locks_deadlock.cc
    class Search;
    std::optional<Deadlock> cycle_closed_by(const Asked& asked) const;
    bool is_waited_for(SessionId session) const;

    // locks_views.cc
    LockView view(Table::const_iterator at, LockShown shown) const;
    void check(const std::string& name, const Entry& entry) const;

    const Limits& limits_;
    const Globals& globals_;
    Sessions& sessions_;
    Jobs& jobs_;
    Table locks_;
    Claims claims_;
    LockActivity activity_;
    std::map<Revision, std::set<std::string>> several_;  // Acquires of several that wait.
    std::size_t held_{};
    std::size_t waiting_{};
    std::set<std::string_view> delayed_;
    std::map<std::string_view, Table::const_iterator> waited_;  // Their queues are not empty.
    std::set<std::pair<Revision, std::string_view>> idle_;      // The oldest release first.
    std::vector<Ptr<Waiter>> loaded_waiters_;
};

}  // namespace gavel::statemachine
