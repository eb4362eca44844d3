#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "statemachine/rules/definition.h"

// These are the rules of the commands on sessions and locks.
namespace gavel::statemachine {

template <>
struct Rules<OpenSession> : NeedsOnly<Permission::Kind::sessions>,
                            UsesNoSession,
                            AcquiresNoLock,
                            HasReserve<KeyPool::locks>,
                            IsCheap {
    static Outcome apply(Tables& tables, Step& step, const OpenSession& command) {
        return tables.sessions.open(step, command);
    }
};

template <>
struct Rules<EndSession>
    : NeedsOnly<Permission::Kind::sessions>, UsesNoSession, AcquiresNoLock, IsCheap {
    static Outcome apply(Tables& tables, Step& step, const EndSession& command) {
        return tables.cleanup.end(step, command);
    }
    static admission::Terms terms(const EndSession&, bool) {
        return {.reserve = KeyPool::locks, .is_idempotent = true, .doubles_allowance = true};
    }
};

template <>
struct Rules<ExpireSessions> : IsInternal, HasNoReserve, IsCheap {
    // A leader's judgement of time counts only while it is the latest to have started: one that has
    // been replaced may not know of the keep-alives since.
    static Outcome apply(Tables& tables, Step& step, const ExpireSessions& command) {
        if (command.leader_start != tables.globals.leader_start) return Done{};
        tables.cleanup.end(step, command.sessions, ReleaseReason::session_expired);
        return Done{};
    }
};

template <>
struct Rules<ExpireSession> : IsInternal, HasNoReserve, IsCheap {
    static Outcome apply(Tables& tables, Step& step, const ExpireSession& command) {
        return Rules<ExpireSessions>::apply(
            tables, step, {.sessions = {command.session}, .leader_start = command.leader_start});
    }
};

// A single wait is cheap, but the waits for a contended lock arrive in bursts. If the session holds
// or awaits other locks, a deadlock search may follow.
inline std::uint64_t wait_cost(const CostBasis& basis, const std::string& lock, SessionId session) {
    constexpr std::uint64_t plain_cost = 8U << 10U;
    constexpr std::uint64_t search_cost_min = 128U << 10U;
    constexpr std::uint64_t search_cost_max = 512U << 10U;  // The search itself is bounded.
    const Locks& locks = basis.tables.locks;
    const std::size_t ahead = locks.contender_count(lock);
    if (!basis.assumes_contention && ahead < contention_min) return 0;
    const Claim& claim = locks.claim_of(session);
    const bool has_claims = !claim.held.empty() || !claim.places.empty();
    if (!has_claims || locks.place(lock, session) != 0) return plain_cost;
    return std::clamp(ahead * name_cost, search_cost_min, search_cost_max);
}

template <>
struct Rules<AcquireLock> : HasReserve<KeyPool::locks> {
    static Outcome apply(Tables& tables, Step& step, const AcquireLock& command) {
        return tables.locks.acquire(step, command, step.idempotency_key);
    }
    static void permissions(const PermissionSink& need, const AcquireLock& command) {
        need.lock(verb::acquire, command.name);
    }
    static std::vector<SessionId> sessions(const AcquireLock& command) { return {command.session}; }
    static std::optional<Acquire> acquire(const AcquireLock& command) {
        return Acquire{
            .session = command.session,
            .locks = {{.name = command.name, .mode = command.mode, .limit = command.limit}},
            .wait = command.wait,
            .run = command.details.run};
    }
    static std::uint64_t cost(const CostBasis& basis, const AcquireLock& command) {
        return command.wait > 0 ? wait_cost(basis, command.name, command.session) : 0;
    }
};

template <>
struct Rules<AcquireLocks> : HasReserve<KeyPool::locks> {
    static Outcome apply(Tables& tables, Step& step, const AcquireLocks& command) {
        return tables.locks.acquire(step, command, step.idempotency_key);
    }
    static void permissions(const PermissionSink& need, const AcquireLocks& command) {
        for (const auto& wanted : command.locks) need.lock(verb::acquire, wanted.name);
    }
    static std::vector<SessionId> sessions(const AcquireLocks& command) {
        return {command.session};
    }
    static std::optional<Acquire> acquire(const AcquireLocks& command) {
        return Acquire{.session = command.session,
                       .locks = command.locks,
                       .wait = command.wait,
                       .is_bulky = copies_cost(command, 0) > 0};
    }
    static std::uint64_t cost(const CostBasis& basis, const AcquireLocks& command) {
        const std::uint64_t waits = sum_costs(command.locks, [&](const auto& wanted) {
            return command.wait > 0 ? wait_cost(basis, wanted.name, command.session) : 0;
        });
        return waits + copies_cost(command, basis.caller_bytes);
    }

private:
    // Each lock stores its name and a copy of the metadata, and each wait a copy of its caller. The
    // copies for a single lock are never expensive.
    static std::uint64_t copies_cost(const AcquireLocks& command, std::size_t caller_bytes) {
        constexpr std::uint64_t expensive = 8U << 10U;
        std::uint64_t bytes = command.locks.size() * (command.details.metadata.size() +
                                                      (command.wait > 0 ? caller_bytes : 0));
        for (const auto& wanted : command.locks) bytes += wanted.name.size();
        return bytes >= expensive ? bytes : 0;
    }
};

template <>
struct Rules<ReleaseLock> : UsesNoSession, AcquiresNoLock, IsCheap {
    static Outcome apply(Tables& tables, Step& step, const ReleaseLock& command) {
        return tables.locks.release(step, command);
    }
    static void permissions(const PermissionSink& need, const ReleaseLock& command) {
        need.lock(command.force ? verb::break_lock : verb::acquire, command.name);
    }
    static admission::Terms terms(const ReleaseLock& command, bool is_operator) {
        const KeyPool if_forced = is_operator ? KeyPool::administration : KeyPool::deletes;
        return {.reserve = command.force ? if_forced : KeyPool::locks,
                .is_idempotent = !command.force,
                .doubles_allowance = true};
    }
};

template <>
struct Rules<ForgetJob> : UsesNoSession, AcquiresNoLock, HasReserve<KeyPool::deletes> {
    static Outcome apply(Tables& tables, Step& step, const ForgetJob& command) {
        return tables.locks.forget_job(step, command);
    }
    static void permissions(const PermissionSink& need, const ForgetJob& command) {
        need.lock(verb::break_lock, command.lock);
    }
    static std::uint64_t cost(const CostBasis& basis, const ForgetJob& command) {
        return basis.tables.jobs.run_count(command.lock) * name_cost;
    }
};

template <>
struct Rules<LeaveQueue> : IsInternal, HasReserve<KeyPool::locks>, IsCheap {
    static Outcome apply(Tables& tables, Step& step, const LeaveQueue& command) {
        return tables.locks.leave_queue(step, command);
    }
};

template <>
struct Rules<EndLockDelay> : IsInternal, HasNoReserve, IsCheap {
    static Outcome apply(Tables& tables, Step& step, const EndLockDelay& command) {
        tables.locks.end_delay(step, command);
        return Done{};
    }
};

template <>
struct Rules<EndKeyDelays> : IsInternal, HasNoReserve, IsCheap {
    static Outcome apply(Tables& tables, Step& step, const EndKeyDelays& command) {
        tables.delays.end(step, command);
        return Done{};
    }
};

template <>
struct Rules<ResumeLocks> : NeedsOnly<Permission::Kind::operators>,
                            UsesNoSession,
                            AcquiresNoLock,
                            HasReserve<KeyPool::administration>,
                            IsCheap {
    static Outcome apply(Tables& tables, Step& step, const ResumeLocks&) {
        tables.globals.locks_paused_until = 0;
        if (std::exchange(step.are_locks_paused, false)) tables.locks.hand_on_all(step);
        return Done{};
    }
};

}  // namespace gavel::statemachine
