// Core: what it does with a command that is chosen.

#include <algorithm>
#include <array>
#include <utility>

#include "core/core.h"
#include "core/membership/roster.h"
#include "core/requests/cost.h"
#include "proto/codec.h"
#include "statemachine/client_response.h"
#include "statemachine/rows/rows.h"

namespace gavel::core {

using statemachine::Revision;

void Core::begin_executing_anew() {
    turn_weight_ = 0;
    if (!chosen_.empty()) announced_ = chosen_.back().slot;
}

bool Core::is_far_behind() const {
    return chosen_.size() > config_.limits.unexecuted ||
           chosen_bytes_ > config_.limits.unexecuted_bytes;
}

// A turn ends in time for heartbeats and for others. But a member that falls too far behind takes
// nothing in until it has caught up: that is what slows its leader down.
void Core::execute_some() {
    if (std::exchange(is_executing_, true)) return;
    while (!chosen_.empty()) {
        const bool may_wait = !is_far_behind() && undecodable_.empty();
        if (may_wait && turn_weight_ >= config_.limits.turn_cost) break;
        // It was weighed in this turn already, which may take long.
        if (may_wait && turn_.long_command_follows && chosen_.front().slot > announced_) break;
        if (chosen_.size() > 1 && chosen_.front().slot > expected_) look_ahead();
        paxos::Chosen next = std::move(chosen_.front());
        chosen_.pop_front();
        chosen_bytes_ -= next.value.command.size();
        if (execute(next, may_wait && !config_.skipped.contains(next.slot))) continue;
        chosen_bytes_ += next.value.command.size();
        chosen_.push_front(std::move(next));
        break;
    }
    is_executing_ = false;
}

void Core::look_ahead() {
    std::array<std::string_view, statemachine::Machine::expected_max> keys{};
    std::size_t count = 0;
    for (std::size_t at = 0; at < std::min(chosen_.size(), keys.size()); ++at) {
        expected_ = chosen_[at].slot;
        keys[count] = proto::key_put_by(chosen_[at].value.command.view());
        if (!keys[count].empty()) ++count;
    }
    machine_.expect(std::span(keys).first(count));
}

bool Core::execute(const paxos::Chosen& chosen, bool may_wait) {
    const Revision slot = chosen.slot.number;
    const auto entry = command_in(chosen);
    // Skipping it unasked would let this member's state drift from the others'.
    if (!undecodable_.empty()) return true;
    if (!entry) {
        machine_.apply_noop(slot);
    } else {
        const std::uint64_t weight = cost_of(entry->command, machine_, entry->caller);
        // The others first hear that a long command is chosen. So all execute it at the same time,
        // and not one after the other.
        const bool is_long = weight >= config_.limits.turn_cost && sluice_.is_heavy(weight) &&
                             chosen.value.command.size() < weight / 2;
        if (is_long && may_wait && chosen.slot > announced_) {
            turn_.long_command_follows = true;
            return false;
        }
        if (is_long) turn_.long_command_follows = false;
        if (leader_started_) note_lock_delays(entry->command);
        if (entry->request.member != 0 && !sluice_.is_heavy(weight)) sluice_.on_light(now_);
        taken_.erase(entry->request);
        auto applied = machine_.apply(slot, *entry);
        const std::uint64_t with_rows = weight + changed_row_cost * applied.changed.size();
        turn_weight_ += with_rows;
        dirty_weight_ += with_rows;
        settle(*entry, applied);  // First: the rows move on below.
        for (auto& row : applied.changed) {
            const auto* change = std::get_if<statemachine::Ptr<statemachine::Change>>(&row.value);
            if (change != nullptr) turn_.changes.push_back(*change);
            if (row.key.table == statemachine::Table::schemas) turn_.schemas_changed = true;
            dirty_->mark(std::move(row));
        }
    }
    if (slot % HashBook::every_slots == 0) {
        hashes_.note_own(chosen.slot, machine_.hash());
        check_for_divergence();
    }

    paxos::Executed executed{chosen.slot, {}};
    const auto& newest = machine_.globals().epochs.back();
    if (newest.first_slot == slot + machine_.globals().alpha) executed.left = to_paxos(newest);
    step(executed);
    return true;
}

std::optional<Core::Acquire> Core::acquire_of(const statemachine::Command& command) {
    if (const auto* one = std::get_if<statemachine::AcquireLock>(&command)) {
        return Acquire{one->session, &one->name, one->wait};
    }
    if (const auto* several = std::get_if<statemachine::AcquireLocks>(&command)) {
        return Acquire{several->session, &several->locks.front().name, several->wait};
    }
    return std::nullopt;
}

// Tells whoever waited for this command, or for what it changed.
void Core::settle(const statemachine::Entry& entry, const statemachine::Applied& applied) {
    using namespace statemachine;

    for (const auto& event : applied.events) {
        const auto* lock = std::get_if<LockEvent>(&event.body);
        if (lock != nullptr && lock->change == LockEvent::Change::acquired) {
            leases_.on_grant(lock->session, now_);
        }
        if (lock != nullptr && lock->is_forced() && leader_started_) {
            turn_.forced.push_back(event);
        }
        if (lock != nullptr && lock->change == LockEvent::Change::expired && leader_started_) {
            turn_.lapsed.push_back(*lock);
        }
    }
    if (std::holds_alternative<LeaderStart>(entry.command) && leader_start_) {
        if (entry.request == *leader_start_) {
            start_leading();
        } else if (leader_started_) {
            stop_leasing();
            starts_anew_ = true;
        }
    }
    if (leader_started_) time_what_began(entry, applied);
    tell_who_waits(entry, applied);
    if (entry.request.member == config_.self.number && entry.request.boot == config_.boot) {
        answer_own(entry, applied);
    }
    if (leader_started_) end_leases(entry, applied);
}

// The leader's timers of what the command began and ended.
void Core::time_what_began(const statemachine::Entry& entry, const statemachine::Applied& applied) {
    using namespace statemachine;

    for (const auto& row : applied.changed) {
        if (row.key.table == Table::waiters) {
            const auto* waiter = std::get_if<Ptr<Waiter>>(&row.value);
            if (waiter != nullptr) {
                leases_.add_wait(**waiter, now_);
            } else {
                leases_.end_wait(place_in(row.key));
            }
        } else if (const auto* delay = std::get_if<Ptr<KeyDelay>>(&row.value)) {
            leases_.add_delays({(*delay)->begun, (*delay)->delay}, now_);
        } else if (row.key.table == Table::locks) {
            const auto* lock = std::get_if<Ptr<Lock>>(&row.value);
            if (lock == nullptr || (*lock)->delay == 0) {
                leases_.end_delay(row.key.key);
            } else if ((*lock)->delayed_at == machine_.applied()) {
                const DurationMs lapsed = delay_of_lapsed(**lock, applied);
                // For want of room in the command: whatever delay there was is over.
                if (lapsed == 0) leases_.end_delay(row.key.key);
                leases_.add_delay(**lock, lapsed == 0 ? (*lock)->delay : lapsed, now_);
            }
        }
    }
    if (applied.repeated) return;

    const auto ttl_of = [this](SessionId id) -> std::uint64_t {
        const auto session = machine_.session(id);
        return session == nullptr ? 0 : static_cast<std::uint64_t>(session->ttl);
    };
    if (const auto* opened = std::get_if<SessionOpened>(&applied.outcome)) {
        const auto session = machine_.session(opened->session);
        if (session != nullptr && (session->ttl != 0 || session->consul))
            leases_.begin(*session, now_);
    }
    if (const auto* granted = std::get_if<LockGranted>(&applied.outcome)) {
        if (const auto ttl = ttl_of(granted->session)) leases_.renew(granted->session, ttl, now_);
    }
    const auto acquire = acquire_of(entry.command);
    const auto* queued = std::get_if<LockQueued>(&applied.outcome);
    if (acquire && queued != nullptr && queued->session != 0) {
        leases_.hold(queued->session, ttl_of(queued->session),
                     static_cast<std::uint64_t>(acquire->wait), now_);
    }
}

void Core::note_lock_delays(const statemachine::Command& command) {
    using namespace statemachine;

    lock_delays_.clear();
    const auto* expire = std::get_if<ExpireSessions>(&command);
    if (expire == nullptr) return;
    for (const SessionId id : expire->sessions) {
        const auto session = machine_.session(id);
        const auto ending = machine_.ending_sessions().find(id);
        if (session != nullptr) {
            lock_delays_[id] = session->lock_delay;
        } else if (ending != machine_.ending_sessions().end()) {
            lock_delays_[id] = ending->second->lock_delay;
        }
    }
}

// Of several who shared a lock the state keeps the longest lock-delay, and from when on the latest
// of them counts. Here each counts from when its own holder lapsed. 0: none did.
statemachine::DurationMs Core::delay_of_lapsed(const statemachine::Lock& lock,
                                               const statemachine::Applied& applied) const {
    using namespace statemachine;

    DurationMs longest = 0;
    for (const auto& event : applied.events) {
        const auto* gone = std::get_if<LockEvent>(&event.body);
        if (gone == nullptr || gone->change != LockEvent::Change::expired ||
            gone->lock != lock.name) {
            continue;
        }
        const auto delay = lock_delays_.find(gone->session);
        if (delay != lock_delays_.end()) longest = std::max(longest, delay->second);
    }
    return std::min(longest, lock.delay);
}

// The command was an own client's.
void Core::answer_own(const statemachine::Entry& entry, const statemachine::Applied& applied) {
    const auto found = pending_.find(entry.request.number);
    if (found == pending_.end()) return;
    const Pending pending = std::move(found->second);
    pending_.erase(found);
    on_done(pending.ticket);  // One that waits for a lock is answered later.

    const auto acquire = acquire_of(entry.command);
    const auto* queued = std::get_if<statemachine::LockQueued>(&applied.outcome);
    if (!acquire || queued == nullptr) {
        const auto told = statemachine::client_response(machine_, entry.command, applied);
        answer(pending.ticket, Executed{applied.revision, applied.repeated, told.outcome,
                                        told.as_of, applied.got, told.is_superseded, applied.certified});
        return;
    }
    // Not final: the client waits on, and for a repeat the wait may be over already.
    if (pending.ticket == 0) return;
    const bool opened = queued->session != 0;
    const auto session = opened ? queued->session : acquire->session;
    const Wait wait{pending.ticket, pending.deadline, queued->attempt,
                    opened,         pending.asker,    applied.certified};
    const Revision place = machine_.place(*acquire->lock, session);
    if (place == 0) {
        statemachine::Outcome end = end_of_wait(wait, session, *acquire->lock, nullptr);
        if (auto* granted = std::get_if<statemachine::LockGranted>(&end)) {
            if (opened) granted->session = session;
            // Of several locks it may have let go of another one.
            if (auto over = statemachine::superseding_outcome(machine_, entry.command, end)) {
                return answer(pending.ticket, Executed{applied.revision,
                                                       applied.repeated,
                                                       *std::move(over),
                                                       machine_.applied(),
                                                       {},
                                                       true,
                                                       applied.certified});
            }
        }
        // The wait went on as another request's: this one's key will not get the lock any more.
        return tell(wait, session, std::move(end), applied.repeated);
    }
    if (machine_.attempt(*acquire->lock, session) != wait.attempt) {
        // It goes on as another request's, whose time is none of this one's.
        auto held = held_by_others(*acquire->lock);
        held.position = machine_.position(*acquire->lock, session);
        return tell(wait, session, std::move(held), applied.repeated);
    }
    absences_.note_request(place);
    Waits& waits = waits_[place];
    waits.session = session;
    waits.lock = *acquire->lock;
    waits.waiting.push_back(wait);
    ++wait_count_;
}

// The places that the command took from those who stood there, and those that were asked for again.
// No other ones are looked at, however many a session has.
void Core::tell_who_waits(const statemachine::Entry& entry, const statemachine::Applied& applied) {
    using namespace statemachine;

    SessionId asked_by = 0;  // Whose own wait the command may have ended without a grant.
    if (const auto* leave = std::get_if<LeaveQueue>(&entry.command)) asked_by = leave->session;
    if (const auto acquire = acquire_of(entry.command)) asked_by = acquire->session;

    for (const auto& row : applied.changed) {
        if (row.key.table != Table::waiters) continue;
        if (const auto* waiter = std::get_if<Ptr<Waiter>>(&row.value)) {
            absences_.note(*waiter);
        } else {
            absences_.forget(place_in(row.key));
        }
        const auto found = waits_.find(place_in(row.key));
        if (found == waits_.end()) continue;
        Waits& waits = found->second;
        if (const auto* waiter = std::get_if<Ptr<Waiter>>(&row.value)) {
            supersede(waits, **waiter, applied.outcome);
        } else {
            const auto* left =
                asked_by == waits.session ? std::get_if<LockHeld>(&applied.outcome) : nullptr;
            for (const Wait& wait : waits.waiting) {
                tell(wait, waits.session, end_of_wait(wait, waits.session, waits.lock, left));
            }
            wait_count_ -= waits.waiting.size();
            waits.waiting.clear();
        }
        if (waits.waiting.empty()) waits_.erase(found);
    }
}

// The session has asked again: the place stays, and who asked before, perhaps long gone, is told so
// at once. Its time counts no more, so that nobody would tell it later.
void Core::supersede(Waits& waits, const statemachine::Waiter& by,
                     const statemachine::Outcome& outcome) {
    const auto* queued = std::get_if<statemachine::LockQueued>(&outcome);
    auto held = held_by_others(waits.lock);
    if (queued != nullptr) held.position = queued->position;
    wait_count_ -= std::erase_if(waits.waiting, [&](const Wait& wait) {
        if (wait.attempt >= by.attempt) return false;
        tell(wait, waits.session, held);
        return true;
    });
}

statemachine::LockHeld Core::held_by_others(const std::string& name) const {
    statemachine::LockHeld held;
    const auto lock = machine_.lock(name, {.holders = 1, .waiters = 0});
    if (lock && !lock->holders.empty()) {
        held.holder = lock->holders.front()->session;
        held.token = lock->holders.front()->token;
        held.others = lock->holder_count - 1;
    }
    return held;
}

// What became of a wait that is over. `left`: what the command that ended it said.
statemachine::Outcome Core::end_of_wait(const Wait& wait, statemachine::SessionId session,
                                        const std::string& lock,
                                        const statemachine::LockHeld* left) const {
    using namespace statemachine;

    if (const auto own = machine_.holder(lock, session)) {
        return LockGranted{.token = own->token, .since = own->since, .fresh = true};
    }
    if (left != nullptr) return *left;
    // Of a session that was made for the wait the client never knew: it has not got the lock, and
    // that is all.
    const auto found = machine_.session(session);
    const bool is_gone = found == nullptr || found->dismissed != 0;
    if (is_gone && !wait.opened_session) return SessionNotFound{session};
    return held_by_others(lock);
}

void Core::tell(const Wait& wait, statemachine::SessionId session, statemachine::Outcome outcome,
                bool repeated) {
    Revision revision = machine_.applied();
    auto* granted = std::get_if<statemachine::LockGranted>(&outcome);
    if (granted != nullptr) {
        revision = granted->token;
        if (wait.opened_session) granted->session = session;
    }
    answer(
        wait.ticket,
        Executed{
            revision, repeated, std::move(outcome), machine_.applied(), {}, false, wait.certified});
}

// The leases of sessions that the command ended, whichever did: one may go with the last lock that
// it lets go of, or with a wait that is over. And of those that it was to end and left as they
// were.
void Core::end_leases(const statemachine::Entry& entry, const statemachine::Applied& applied) {
    using namespace statemachine;

    const auto on_ended = [this](SessionId session) { leases_.on_ended(session, machine_); };
    for (const auto& row : applied.changed) {
        if (row.key.table != Table::sessions) continue;
        on_ended(session_in(row.key));
        // It waits no more, so it has no more time than a holder.
        const auto* session = std::get_if<Ptr<Session>>(&row.value);
        if (session != nullptr && (*session)->dismissed != 0)
            leases_.on_grant((*session)->id, now_);
    }
    if (const auto* expire = std::get_if<ExpireSession>(&entry.command)) {
        on_ended(expire->session);
    } else if (const auto* lapse = std::get_if<ExpireSessions>(&entry.command)) {
        for (const SessionId session : lapse->sessions) on_ended(session);
        if (lapse->leader_start == machine_.globals().leader_start) leases_.on_batch_executed();
    }
}

void Core::answer(std::uint64_t ticket, SubmitResult&& result) {
    // A command that the level does not allow cannot be the retry of one that was executed.
    const auto* failure = std::get_if<Failure>(&result);
    if (failure != nullptr && failure->kind != Failure::Kind::needs_level)
        absences_.on_dropped(ticket, now_);
    on_done(ticket);
    if (ticket == 0) return;
    turn_.answers.reserve(Turn::usual_count);
    turn_.answers.emplace_back(Turn::Submitted{ticket, std::move(result)});
}

}  // namespace gavel::core
