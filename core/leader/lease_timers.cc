#include "core/leader/lease_timers.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "statemachine/rows/rows.h"
#include "statemachine/rules/rules.h"

namespace gavel::core {

using statemachine::Applied;
using statemachine::Command;
using statemachine::DurationMs;
using statemachine::LockEvent;
using statemachine::Ptr;
using statemachine::SessionId;

void LeaseTimers::tick() {
    constexpr std::uint64_t stall_ms = 1'000;
    const paxos::Tick now = context_.now;
    leases_.on_tick(now);
    if (now - std::exchange(ticked_at_, now) > stall_ms) awake_since_ = now;
    leases_.end_those_of([this](statemachine::MemberNumber member) {
        constexpr std::uint64_t dead_after_ms = 5'000;  // Consul uses the same time.
        const paxos::Tick heard = std::max({peers_.last_contact({member}).value_or(paxos::Tick{}),
                                            context_.term.established_at(), awake_since_});
        return member != context_.self().number && context_.now - heard > dead_after_ms;
    });
    // A timer yields its command only once, so no more are taken than the queue can hold.
    LeaseBook::Pace pace = context_.config.limits.pace;
    pace.commands = std::min(pace.commands, proposals_.own_capacity());
    for (auto& command : leases_.due(now, pace, context_.globals().leader_start)) {
        proposals_.add_own(std::move(command));
    }
}

std::optional<DurationMs> LeaseTimers::renew(SessionId id) {
    const auto session = context_.machine.session(id);
    const bool is_kept = session != nullptr && session->dismissed == 0 &&
                         leases_.renew(id, static_cast<std::uint64_t>(session->ttl), context_.now);
    return is_kept ? std::optional(session->ttl) : std::nullopt;
}

void LeaseTimers::before_apply(const Command& command) {
    lock_delays_.clear();
    const auto* expire = std::get_if<statemachine::ExpireSessions>(&command);
    if (expire == nullptr) return;
    const auto& ending = context_.machine.ending_sessions();
    for (const SessionId id : expire->sessions) {
        if (const auto session = context_.machine.session(id)) {
            lock_delays_[id] = session->lock_delay;
        } else if (const auto found = ending.find(id); found != ending.end()) {
            lock_delays_[id] = found->second->lock_delay;
        }
    }
}

void LeaseTimers::on_applied(const Command& command, const Applied& applied) {
    for (const auto& event : applied.events) {
        const auto* lock = std::get_if<LockEvent>(&event.body);
        if (lock != nullptr && lock->change == LockEvent::Change::acquired) {
            leases_.on_grant(lock->session, context_.now);
        }
    }
    for (const auto& event : applied.waits) {
        if (const auto* queued = std::get_if<statemachine::WaitQueued>(&event)) {
            leases_.add_wait(*queued->waiter, context_.now);
        } else {
            leases_.end_wait(std::get<statemachine::WaitEnded>(event).place);
        }
    }
    update_delays(applied);
    if (!applied.repeated) begin_leases(command, applied.outcome);
    end_leases(command, applied);
}

void LeaseTimers::update_delays(const Applied& applied) {
    for (const auto& row : applied.changed) {
        if (const auto* delay = std::get_if<Ptr<statemachine::KeyDelay>>(&row.value)) {
            leases_.add_delays({(*delay)->begun, (*delay)->delay}, context_.now);
        }
        if (row.key.table != statemachine::Table::locks) continue;
        const auto* lock = std::get_if<Ptr<statemachine::Lock>>(&row.value);
        if (lock == nullptr || (*lock)->delay == 0) {
            leases_.end_delay(row.key.key);
        } else if ((*lock)->delayed_at == context_.machine.revision()) {
            const DurationMs expired = delay_of_expired(**lock, applied);
            // If no holder expired, the command ran out of grants, and any earlier delay is over.
            if (expired == 0) leases_.end_delay(row.key.key);
            leases_.add_delay(**lock, expired == 0 ? (*lock)->delay : expired, context_.now);
        }
    }
}

// For a shared lock the state keeps the longest lock-delay and the latest start. Here each delay
// counts from the expiry of its own holder. Returns 0 if no holder expired.
DurationMs LeaseTimers::delay_of_expired(const statemachine::Lock& lock,
                                         const Applied& applied) const {
    DurationMs longest = 0;
    for (const auto& event : applied.events) {
        const auto* gone = std::get_if<LockEvent>(&event.body);
        if (gone == nullptr || gone->lock != lock.name) continue;
        const auto delay = lock_delays_.find(gone->session);
        if (delay != lock_delays_.end()) longest = std::max(longest, delay->second);
    }
    return std::min(longest, lock.delay);
}

void LeaseTimers::begin_leases(const Command& command, const statemachine::Outcome& outcome) {
    const paxos::Tick now = context_.now;
    const auto ttl_of = [this](SessionId id) -> std::uint64_t {
        const auto session = context_.machine.session(id);
        return session == nullptr ? 0 : static_cast<std::uint64_t>(session->ttl);
    };
    if (const auto* opened = std::get_if<statemachine::SessionOpened>(&outcome)) {
        const auto session = context_.machine.session(opened->session);
        if (session != nullptr && (session->ttl != 0 || session->consul)) {
            leases_.begin(*session, now);
        }
    } else if (const auto* granted = std::get_if<statemachine::LockGranted>(&outcome)) {
        if (const auto ttl = ttl_of(granted->session)) leases_.renew(granted->session, ttl, now);
    } else if (const auto* queued = std::get_if<statemachine::LockQueued>(&outcome)) {
        const auto acquire = acquire_of(command);
        if (!acquire) return;
        // A client that names its session can also keep it alive.
        if (queued->session == 0) return leases_.on_grant(acquire->session, now);
        leases_.hold(queued->session, ttl_of(queued->session),
                     static_cast<std::uint64_t>(acquire->wait), now);
    }
}

// Any command may end a session, for example by releasing its last lock or ending its last wait. An
// expiry may also leave a session as it was.
void LeaseTimers::end_leases(const Command& command, const Applied& applied) {
    const statemachine::Machine& machine = context_.machine;
    for (const auto& row : applied.changed) {
        if (row.key.table != statemachine::Table::sessions) continue;
        leases_.on_ended(statemachine::session_in(row.key), machine);
        // A dismissed session no longer waits, so it has no more time than a holder.
        const auto* session = std::get_if<Ptr<statemachine::Session>>(&row.value);
        if (session != nullptr && (*session)->dismissed != 0) {
            leases_.on_grant((*session)->id, context_.now);
        }
    }
    if (const auto* one = std::get_if<statemachine::ExpireSession>(&command)) {
        leases_.on_ended(one->session, machine);
    } else if (const auto* batch = std::get_if<statemachine::ExpireSessions>(&command)) {
        for (const SessionId session : batch->sessions) leases_.on_ended(session, machine);
        if (batch->leader_start == machine.globals().leader_start) leases_.on_batch_executed();
    }
}

}  // namespace gavel::core
