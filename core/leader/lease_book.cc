#include "core/leader/lease_book.h"

#include <algorithm>
#include <utility>

#include "statemachine/clocks.h"

namespace gavel::core {

using paxos::Tick;
using statemachine::Revision;
using statemachine::SessionId;

void LeaseBook::clear() {
    leases_.clear();
    with_members_.clear();
    renewals_.clear();
    new_delays_.clear();
    alarms_.clear();
    unfinished_.clear();
    batches_ = 0;
    timers_.clear();
    timers_by_time_.clear();
    ending_waits_.clear();
}

void LeaseBook::start(const statemachine::Machine& machine, Tick now) {
    clear();
    for (const auto& [id, session] : machine.sessions()) begin(*session, now);
    for (const auto& [id, session] : machine.ending_sessions()) unfinished_.insert(id);
    for (const auto& waiter : machine.waiters()) {
        add_wait(*waiter, now);
        // A holder's time began with its grant.
        if (!is_opening_wait(*waiter) || machine.held_count_of(waiter->session) > 0) continue;
        const auto session = machine.session(waiter->session);
        hold(session->id, static_cast<std::uint64_t>(session->ttl),
             static_cast<std::uint64_t>(waiter->wait), now);
    }
    for (const auto& end : machine.ends_of_key_delays()) add_delays(end, now);
    for (const auto& lock : machine.delayed_locks()) {
        add_delay(*lock, delay_left(*lock, age_clock(machine.globals())), now);
    }
}

void LeaseBook::begin(const statemachine::Session& session, Tick now) {
    if (session.has_ttl()) {
        renew(session.id, static_cast<std::uint64_t>(session.ttl), now);
        return;
    }
    const statemachine::MemberNumber member = session.consul->member;
    leases_[session.id] = {.has_no_ttl = true, .member = member};
    if (member != 0) with_members_.emplace(member, session.id);
}

void LeaseBook::end_those_of(const std::function<bool(statemachine::MemberNumber)>& is_silent) {
    for (auto first = with_members_.begin(); first != with_members_.end();) {
        const auto end = with_members_.upper_bound({first->first, ~SessionId{0}});
        if (is_silent(first->first)) {
            for (auto one = first; one != end; ++one) {
                leases_.at(one->second).expiring = true;
                unfinished_.insert(one->second);
            }
            with_members_.erase(first, end);
        }
        first = end;
    }
}

bool LeaseBook::renew(SessionId session, std::uint64_t ttl_ms, Tick now) {
    const auto [lease, added] = leases_.try_emplace(session);
    if (lease->second.expiring) return false;
    if (lease->second.has_no_ttl) return true;
    lease->second.deadline = std::max(lease->second.deadline, now + ttl_ms);
    renewals_.push_back({session, ttl_ms});
    if (added) set_alarm(session, lease->second);
    return true;
}

void LeaseBook::set_alarm(SessionId session, Lease& lease) {
    alarms_.erase({lease.alarm, session});
    lease.alarm = lease.deadline;
    alarms_.emplace(lease.alarm, session);
}

void LeaseBook::on_ended(SessionId session, const statemachine::Machine& machine) {
    const auto lease = leases_.find(session);
    const bool ended = machine.session(session) == nullptr;
    const bool expiring = lease != leases_.end() && lease->second.expiring;
    if (ended ? machine.ending_sessions().contains(session) : expiring) {
        unfinished_.insert(session);
    } else if (ended) {
        unfinished_.erase(session);
    }
    if (!ended || lease == leases_.end()) return;
    alarms_.erase({lease->second.alarm, session});
    with_members_.erase({lease->second.member, session});
    leases_.erase(lease);
}

void LeaseBook::on_batch_executed() {
    if (batches_ > 0) --batches_;
}

void LeaseBook::hold(SessionId session, std::uint64_t ttl_ms, std::uint64_t wait_ms, Tick now) {
    Lease& lease = leases_[session];
    lease.ttl_once_granted_ms = ttl_ms;
    lease.deadline = now + wait_ms + ttl_ms;
    set_alarm(session, lease);
}

void LeaseBook::on_grant(SessionId session, Tick now) {
    const auto lease = leases_.find(session);
    if (lease == leases_.end() || lease->second.ttl_once_granted_ms == 0) return;
    const std::uint64_t ttl_ms = std::exchange(lease->second.ttl_once_granted_ms, 0);
    lease->second.deadline = now + ttl_ms;
    set_alarm(session, lease->second);
    renew(session, ttl_ms, now);
}

void LeaseBook::add_wait(const statemachine::Waiter& waiter, Tick now) {
    // An acquire of several locks stands in the queue of each: any of them names its place.
    const auto present = timers_.find(waiter.place);
    if (present != timers_.end() &&
        std::get<statemachine::LeaveQueue>(present->second.command).attempt == waiter.attempt) {
        return;
    }
    ending_waits_.erase(waiter.place);
    set_timer(waiter.place,
              {now + static_cast<std::uint64_t>(waiter.wait),
               statemachine::LeaveQueue{waiter.lock, waiter.session, waiter.attempt}});
}

void LeaseBook::end_wait(Revision place) {
    end_timer(place);
    ending_waits_.erase(place);
}

void LeaseBook::add_delay(const statemachine::Lock& lock, statemachine::DurationMs delay,
                          Tick now) {
    Tick end = now + static_cast<std::uint64_t>(delay);
    const auto present = timers_.find(lock.name);
    if (present != timers_.end()) end = std::max(end, present->second.at);
    set_timer(lock.name, {end, statemachine::EndLockDelay{lock.name, lock.delayed_at}});
    new_delays_.emplace_back(lock.name, delay);
}

void LeaseBook::end_delay(const std::string& lock) { end_timer(lock); }

void LeaseBook::add_delays(const statemachine::EndKeyDelays& end, Tick now) {
    set_timer(end, {now + static_cast<std::uint64_t>(end.delay), end});
    new_delays_.emplace_back(end, end.delay);
}

void LeaseBook::set_timer(Timed what, Timer timer) {
    end_timer(what);
    timers_by_time_.emplace(timer.at, what);
    timers_.emplace(std::move(what), std::move(timer));
}

void LeaseBook::end_timer(const Timed& what) {
    const auto timer = timers_.find(what);
    if (timer == timers_.end()) return;
    timers_by_time_.erase({timer->second.at, what});
    timers_.erase(timer);
}

std::vector<statemachine::Command> LeaseBook::due(Tick now, const Pace& pace,
                                                  Revision leader_start) {
    std::vector<statemachine::Command> commands;
    if (pace.commands > 0 && batches_ < pace.batches) {
        auto sessions = lapsed(now, pace);
        if (!sessions.empty()) {
            ++batches_;
            commands.emplace_back(statemachine::ExpireSessions{std::move(sessions), leader_start});
        }
    }
    while (commands.size() < pace.commands && !timers_by_time_.empty() &&
           timers_by_time_.begin()->first <= now) {
        const auto due = timers_by_time_.extract(timers_by_time_.begin());
        auto timer = timers_.extract(due.value().second);
        if (const auto* place = std::get_if<Revision>(&timer.key())) ending_waits_.insert(*place);
        std::visit([&](auto& command) { commands.emplace_back(std::move(command)); },
                   timer.mapped().command);
    }
    return commands;
}

// A release may be under way before the end of its wait. An expiry behind both would take the lock
// in the moment of its grant. A session that is held has the number of its place.
bool LeaseBook::may_yet_be_granted(SessionId session, Tick now) const {
    if (leases_.at(session).ttl_once_granted_ms == 0) return false;
    const auto wait = timers_.find(session);
    return wait != timers_.end() ? wait->second.at <= now : ending_waits_.contains(session);
}

// The next batch: what the last ones left first.
std::vector<SessionId> LeaseBook::lapsed(Tick now, const Pace& pace) {
    std::vector<SessionId> sessions;
    while (sessions.size() < pace.sessions && !unfinished_.empty()) {
        sessions.push_back(unfinished_.extract(unfinished_.begin()).value());
    }
    for (std::size_t looked_at = 0; looked_at < pace.looked_at; ++looked_at) {
        if (sessions.size() == pace.sessions || alarms_.empty()) break;
        if (alarms_.begin()->first > now) break;
        const SessionId session = alarms_.extract(alarms_.begin()).value().second;
        Lease& lease = leases_.at(session);
        constexpr std::uint64_t respite_ms = 100;
        if (lease.deadline <= now && may_yet_be_granted(session, now))
            lease.deadline = now + respite_ms;
        if (lease.deadline > now) {
            set_alarm(session, lease);
            continue;
        }
        lease.expiring = true;
        sessions.push_back(session);
    }
    return sessions;
}

void LeaseBook::on_tick(Tick now) {
    for (const auto& [session, ttl_ms] : renewals_) {
        const auto lease = leases_.find(session);
        if (lease == leases_.end()) continue;  // Ended meanwhile.
        lease->second.deadline = std::max(lease->second.deadline, now + ttl_ms);
    }
    renewals_.clear();
    for (const auto& [what, delay] : std::exchange(new_delays_, {})) {
        const auto timer = timers_.find(what);
        if (timer == timers_.end()) continue;
        const Tick end = std::max(timer->second.at, now + static_cast<std::uint64_t>(delay));
        set_timer(what, {end, timer->second.command});
    }
}

std::optional<statemachine::DurationMs> LeaseBook::expires_in(SessionId session, Tick now) const {
    const auto lease = leases_.find(session);
    if (lease == leases_.end() || lease->second.has_no_ttl) return std::nullopt;
    // Over and not expiring yet: its turn has not come.
    if (lease->second.expiring || lease->second.deadline <= now) return 0;
    return static_cast<statemachine::DurationMs>(lease->second.deadline - now);
}

}  // namespace gavel::core
