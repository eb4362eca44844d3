// Locks: how they are asked for.

#include "statemachine/locks/locks.h"

#include <algorithm>
#include <utility>

#include "base/invariant.h"
#include "statemachine/jobs/labels.h"
#include "statemachine/locks/holder_limit.h"
#include "statemachine/rows/row_hash.h"

namespace gavel::statemachine {

Outcome Locks::acquire(Step& step, const AcquireLock& command, std::string_view idempotency_key) {
    std::optional<LockDetails> labelled;
    if (const auto& asked = command.details.run) {
        const auto held = holder(command.name, command.session);
        const auto waiting = waiter(command.name, command.session);
        labelled = command.details;
        labelled->run = with_label(*asked, step.time);
        if (held || waiting) {
            const auto& present = held ? held->details.run : waiting->details.run;
            if (repeats_terms(asked, present)) labelled->run = present;
        } else if (auto refused = jobs_.refusal(command.name, *labelled->run)) {
            // The session is not checked first, because an earlier refusal may have ended it.
            return *std::move(refused);
        }
    }
    const Wanted wanted{.name = command.name, .mode = command.mode, .limit = command.limit};
    return acquire(step, Asked{.session = command.session,
                               .locks = {&wanted, 1},
                               .details = labelled ? *labelled : command.details,
                               .wait = command.wait,
                               .ttl = command.ttl,
                               .leave_after = command.leave_after,
                               .idempotency_key = idempotency_key,
                               .session_name = command.session_name,
                               .lock_delay = command.lock_delay});
}

Outcome Locks::acquire(Step& step, const AcquireLocks& command, std::string_view idempotency_key) {
    return acquire(step, Asked{.session = command.session,
                               .locks = command.locks,
                               .details = command.details,
                               .wait = command.wait,
                               .ttl = command.ttl,
                               .leave_after = command.leave_after,
                               .idempotency_key = idempotency_key,
                               .session_name = command.session_name,
                               .lock_delay = command.lock_delay});
}

Outcome Locks::acquire(Step& step, const Asked& asked) {
    // A grant would give a dismissed session its time anew.
    if (asked.session != 0 && !sessions_.is_welcome(asked.session)) {
        return SessionNotFound{asked.session};
    }
    if (asked.session == 0) {
        if (auto no = sessions_.forbids_another(step)) return *std::move(no);
    }
    // A lock's promises rest on a TTL, which a session of Consul's API may lack.
    if (const auto session = sessions_.find(asked.session); session && session->consul)
        return SessionNotFound{asked.session};
    if (auto outcome = from_before(step, asked)) return *std::move(outcome);
    if (step.spares_room) return StorageFull{};
    if (asked.details.run) {
        if (const auto exceeded = jobs_.exceeded_limit(step, asked.locks.front().name))
            return *exceeded;
    }
    const std::string* in_the_way = blocked(asked);
    return in_the_way == nullptr ? take(step, asked) : enqueue(step, asked, *in_the_way);
}

// What the session has of these locks already, and what does not go with it.
std::optional<Outcome> Locks::from_before(Step& step, const Asked& asked) {
    using Reason = LockRefused::Reason;
    std::size_t held = 0, waiting = 0;
    Token token = 0;
    Revision place = 0;
    std::string_view had;  // The latest of them.
    for (const Wanted& wanted : asked.locks) {
        const auto at = locks_.find(wanted.name);
        if (at == locks_.end()) continue;
        const Entry& entry = at->second;
        const auto because = [&](Reason reason) {
            return LockRefused{.reason = reason, .lock = wanted.name, .limit = entry.limit};
        };
        const auto own_token = claims_.token(asked.session, wanted.name);
        const auto own_place = claims_.place(asked.session, wanted.name);
        if (own_token || own_place) {
            had = at->first;
            const auto conflict = [&](const auto& own) -> std::optional<Reason> {
                if (own.mode != wanted.mode) return Reason::mode;
                if (own.details.run != asked.details.run) return Reason::run;
                return std::nullopt;
            };
            const auto reason =
                own_token ? conflict(*entry.holders.at({*own_token, asked.session}).holder)
                          : conflict(*entry.queue.at(*own_place));
            if (reason) return because(*reason);
        }
        const bool shares = wanted.mode == LockMode::shared;
        if (shares && entry.sharing > 0 && entry.limit != wanted.limit) {
            return because(Reason::limit);
        }
        if (own_token) {
            if (held > 0 && *own_token != token) return because(Reason::held);
            token = *own_token;
            ++held;
        }
        if (own_place) {
            const auto several = several_.find(*own_place);
            const std::size_t size = several == several_.end() ? 1 : several->second.size();
            const bool same = size == asked.locks.size() && (waiting == 0 || *own_place == place);
            if (!same) return because(Reason::waiting);
            place = *own_place;
            ++waiting;
        }
    }
    if (held == asked.locks.size()) {
        const auto& holder = locks_.find(had)->second.holders.at({token, asked.session}).holder;
        return jobs_.grant_of(*holder, false);
    }
    if (waiting == asked.locks.size()) return ask_again(step, place, asked);
    if (held > 0) return LockRefused{.reason = Reason::held, .lock = std::string(had)};
    if (waiting > 0) return LockRefused{.reason = Reason::waiting, .lock = std::string(had)};
    return std::nullopt;
}

// All of them are free for it, now.
Outcome Locks::take(Step& step, const Asked& asked) {
    if (claims_.of(asked.session).size() + asked.locks.size() > limits_.locks_per_session) {
        return LimitReached{LimitReached::What::locks_per_session};
    }
    if (!has_room_to_hold(step, asked.locks.size())) return LimitReached{LimitReached::What::locks};
    if (const auto exceeded = exceeded_own_limit(step, asked, hold_amount)) return *exceeded;
    const SessionId session = session_of(step, asked);
    const Holder* granted = nullptr;
    for (const Wanted& wanted : asked.locks) {
        granted = &grant(step, wake(wanted.name),
                         {.lock = wanted.name,
                          .session = session,
                          .token = step.revision,
                          .since = step.time,
                          .details = asked.details,
                          .mode = wanted.mode,
                          .limit = wanted.limit},
                         step.owner());
    }
    invariant(granted != nullptr, "an acquire names a lock");
    return jobs_.grant_of(*granted, true, asked.session == 0 ? session : 0);
}

Outcome Locks::enqueue(Step& step, const Asked& asked, const std::string& blocked) {
    if (asked.wait <= 0) {
        const std::uint64_t position = queue_length(blocked) + 1;
        return refusal(blocked, position, asked.locks.size() > 1);
    }
    if (auto no_room = no_room_to_wait(step, asked)) return *std::move(no_room);
    if (auto deadlock = cycle_closed_by(asked)) return *std::move(deadlock);

    const SessionId session = session_of(step, asked);
    std::uint64_t position = 0;
    for (const Wanted& wanted : asked.locks) {
        const auto at = wake(wanted.name);
        Entry& entry = at->second;
        auto waiter = std::make_shared<const Waiter>(
            Waiter{.lock = wanted.name,
                   .session = session,
                   .place = step.revision,
                   .attempt = step.revision,
                   .wait = asked.wait,
                   .since = step.time,
                   .details = asked.details,
                   .idempotency_key = std::string(asked.idempotency_key),
                   .mode = wanted.mode,
                   .limit = wanted.limit,
                   .caller = step.caller != nullptr ? *step.caller : Caller{},
                   .identity = step.owner(),
                   .leave_after = asked.leave_after,
                   .member = asked.leave_after > 0 ? step.member : MemberNumber{}});
        step.usage->add(charge_for(*waiter));
        step.rows.put(waiter_row(*waiter), waiter);
        if (waiter->details.run) jobs_.add_waiter(step, *waiter);
        activity_.record(step.revision, at->first, session);
        if (entry.queue.empty()) waited_.emplace(at->first, at);
        entry.queue[step.revision] = std::move(waiter);
        position = std::max<std::uint64_t>(position, entry.queue.size());
        claims_.wait(session, at->first, step.revision);
        if (wanted.mode == LockMode::shared) {
            ++entry.sharing;
            entry.limit = wanted.limit;
        }
        if (asked.locks.size() > 1) several_[step.revision].insert(wanted.name);
        ++waiting_;
    }
    return LockQueued{.attempt = step.revision,
                      .position = position,
                      .session = asked.session == 0 ? session : 0};
}

std::optional<Outcome> Locks::no_room_to_wait(const Step& step, const Asked& asked) const {
    const std::size_t more = asked.locks.size();
    if (claims_.of(asked.session).size() + more > limits_.locks_per_session) {
        return LimitReached{LimitReached::What::locks_per_session};
    }
    if (waiting_ + more > limits_.waiters + step.reserve(limits_) ||
        !has_room_for_claims(step, more)) {
        return LimitReached{LimitReached::What::waiters};
    }
    // This is the only one of the caller's limits for locks that also exists below level 8.
    const std::uint64_t own_max = step.allowance().waits;
    if (own_max != 0 && step.usage->of(step.owner()).waits + more > own_max) {
        return LimitReached{LimitReached::What::own_waits};
    }
    if (const auto exceeded = exceeded_own_limit(step, asked, wait_amount)) return *exceeded;
    return std::nullopt;
}

// A delayed lock counts, because it is about to be held again.
bool Locks::has_room_to_hold(const Step& step, std::size_t more) const {
    const std::size_t reserve = step.reserve(limits_);
    if (held_ + delayed_.size() + more <= limits_.locks_held + reserve) return true;
    // Grants from queues can take the total beyond the reserve, which an operator must not lose.
    return step.usage->of(step.owner()).locks + more <= reserve && has_room_for_claims(step, more);
}

// Every wait may become a hold, so their sum is bounded as well.
bool Locks::has_room_for_claims(const Step& step, std::size_t more) const {
    return held_ + delayed_.size() + waiting_ + more <=
           limits_.locks_held + limits_.waiters + step.reserve(limits_);
}

// Checks new holds or waits, together with the session that the acquire would open.
std::optional<LimitReached> Locks::exceeded_own_limit(const Step& step, const Asked& asked,
                                                      Amount amount) const {
    if (step.rights == nullptr) return std::nullopt;
    const Session* session = asked.session != 0 ? &sessions_.at(asked.session) : nullptr;
    IdentityUsage more = session != nullptr ? IdentityUsage{} : session_amount(opening_of(asked));
    const DurationMs lock_delay = session != nullptr ? session->lock_delay : asked.lock_delay;
    for (const Wanted& wanted : asked.locks) {
        more += amount(wanted.name.size() + asked.details.metadata.size(), lock_delay);
    }
    return step.exceeded_limit(session != nullptr ? session->owner : step.owner(), more);
}

// Checks a repeated wait. Only larger metadata counts as new use, unless its identity changes.
std::optional<LimitReached> Locks::exceeded_own_limit(const Step& step, const Asked& asked,
                                                      const Waiter& replaced) const {
    if (replaced.identity != step.owner()) return exceeded_own_limit(step, asked, wait_amount);
    const std::size_t bytes = asked.details.metadata.size();
    const std::size_t growth = bytes - std::min(bytes, replaced.details.metadata.size());
    return step.exceeded_limit(sessions_.at(asked.session).owner,
                               {.lock_bytes = growth * asked.locks.size()});
}

// It waits already: the place stays, the latest acquire says how long and what for.
Outcome Locks::ask_again(Step& step, Revision place, const Asked& asked) {
    const auto first = locks_.find(asked.locks.front().name);
    if (asked.wait <= 0) {
        Names touched;
        const LockHeld outcome = give_up(step, first, place, touched);
        hand_on(step, std::move(touched));
        return outcome;
    }
    const std::size_t metadata_bytes = first->second.queue.at(place)->details.metadata.size();
    if (step.spares_room && step.level >= one_holder_level &&
        asked.details.metadata.size() > metadata_bytes) {
        return StorageFull{};
    }
    if (const auto exceeded = exceeded_own_limit(step, asked, *first->second.queue.at(place))) {
        return *exceeded;
    }
    std::uint64_t position = 0;
    for (const auto part : parts_of(first, place)) {
        Entry& entry = part->second;
        position = std::max(position, entry.queue.position_of(place));
        if (entry.queue.at(place)->details != asked.details)
            activity_.record(step.revision, part->first, asked.session);
        Ptr<Waiter>& present = entry.queue[place];
        RowKey row = waiter_row(*present);
        const RowMeasure replaced = measure_row(row, present);
        Waiter waiter = *present;
        waiter.attempt = step.revision;
        waiter.wait = asked.wait;
        waiter.details = asked.details;
        waiter.idempotency_key = asked.idempotency_key;
        waiter.caller = step.caller != nullptr ? *step.caller : Caller{};
        waiter.identity = step.owner();
        waiter.leave_after = asked.leave_after;
        waiter.member = asked.leave_after > 0 ? step.member : MemberNumber{};
        step.usage->add(charge_for(waiter));
        step.usage->remove(charge_for(*present));
        present = std::make_shared<const Waiter>(std::move(waiter));
        step.rows.put(std::move(row), present, replaced);
    }
    return LockQueued{.attempt = step.revision, .position = position};
}

void Locks::change_asker(Step& step, const std::string& lock, SessionId session, Revision attempt) {
    const auto place = claims_.place(session, lock);
    if (!place) return;
    Ptr<Waiter>& present = locks_.find(lock)->second.queue[*place];
    Waiter waiter = *present;
    if (step.caller != nullptr) waiter.caller = *step.caller;
    if (waiter.leave_after > 0) waiter.member = step.member;
    if (present->attempt != attempt || waiter == *present) return;
    RowKey row = waiter_row(*present);
    const RowMeasure replaced = measure_row(row, present);
    present = std::make_shared<const Waiter>(std::move(waiter));
    step.rows.put(std::move(row), present, replaced);
}

// The session that asks, or one that is opened for it, now that nothing can refuse it any more.
SessionId Locks::session_of(Step& step, const Asked& asked) {
    if (asked.session != 0) return asked.session;
    return std::get<SessionOpened>(sessions_.open(step, opening_of(asked))).session;
}

OpenSession Locks::opening_of(const Asked& asked) {
    return {.name = std::string(asked.session_name),
            .ttl = asked.ttl,
            .lock_delay = asked.lock_delay,
            .metadata = "{}",
            .ends_with_locks = true};
}

// The first of them that cannot be had at once; null: there is none.
const std::string* Locks::blocked(const Asked& asked) const {
    if (is_paused()) return &asked.locks.front().name;
    for (const Wanted& wanted : asked.locks) {
        const auto at = locks_.find(wanted.name);
        if (at == locks_.end()) continue;
        const Entry& entry = at->second;
        if (!entry.queue.empty() || !fits(entry, wanted.mode, wanted.limit)) return &at->first;
    }
    return nullptr;
}

bool Locks::is_delayed(const Entry& entry) const { return entry.record && entry.record->delay > 0; }

// Whether another one can be granted it, as far as its holders go.
bool Locks::fits(const Entry& entry, LockMode mode, std::uint64_t limit) const {
    if (is_delayed(entry) || is_paused()) return false;
    if (entry.holders.empty()) return true;
    if (mode == LockMode::exclusive) return false;
    const Holder& one = *entry.holders.begin()->second.holder;
    return one.mode == LockMode::shared && entry.holders.size() < capacity(limit);
}

std::size_t Locks::capacity(std::uint64_t limit) const {
    const std::size_t most = holders_max(limits_, globals_.level);
    return limit == 0 ? most : std::min<std::size_t>(limit, most);
}

LockHeld Locks::refusal(std::string_view name, std::uint64_t position, bool one_of_several) const {
    LockHeld held{.position = position};
    if (one_of_several) held.lock = name;
    const auto at = locks_.find(name);
    if (at == locks_.end()) return held;  // Locks are paused.
    const Entry& entry = at->second;
    if (!entry.holders.empty()) {
        const Holder& longest = *entry.holders.begin()->second.holder;
        held.holder = longest.session;
        held.token = longest.token;
        held.others = entry.holders.size() - 1;
    } else if (is_delayed(entry) && entry.record->last_release) {
        held.token = entry.record->last_release->token;
    }
    return held;
}

// All the locks that an acquire waits for, given one of them.
std::vector<Locks::Table::iterator> Locks::parts_of(Table::iterator at, Revision place) {
    const auto several = several_.find(place);
    if (several == several_.end()) return {at};
    std::vector<Table::iterator> parts;
    parts.reserve(several->second.size());
    for (const std::string& name : several->second) parts.push_back(locks_.find(name));
    return parts;
}

// It is held or waited for from now on: its turn to be forgotten does not come.
Locks::Table::iterator Locks::wake(const std::string& name) {
    const auto at = locks_.find_or_add(name);
    const auto& record = at->second.record;
    if (record && record->last_release) idle_.erase({record->last_release->revision, at->first});
    return at;
}

}  // namespace gavel::statemachine
