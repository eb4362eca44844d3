#include "core/requests/lock_waits.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <utility>
#include <variant>

#include "core/leader/lease_book.h"
#include "statemachine/client_response.h"
#include "statemachine/jobs/jobs.h"
#include "statemachine/jobs/labels.h"
#include "statemachine/rules/rules.h"

namespace gavel::core {
namespace {

constexpr std::uint64_t check_interval_ms = 200;
constexpr std::uint64_t pause_ms = 1'000;
constexpr std::uint64_t retry_interval_ms = 1'000;
// A failed proxy abandons thousands of waits at once, and other clients need their share of the
// log.
constexpr std::size_t leaves_per_check_max = 256;
// A client that does not know its session has this long to repeat its request after a failure.
constexpr statemachine::DurationMs failover_ms = 10'000;

}  // namespace

void AbandonedWaits::track(const statemachine::Ptr<statemachine::Waiter>& waiter) {
    if (waiter->leave_after == 0) return forget(waiter->place);
    places_[waiter->place] = {.waiter = waiter};
}

void AbandonedWaits::on_request(statemachine::Revision place) {
    const auto found = places_.find(place);
    if (found != places_.end()) found->second.absent_since.reset();
}

void AbandonedWaits::on_dropped(std::uint64_t ticket, paxos::Tick now) {
    if (unexecuted_.erase(ticket) > 0) observing_since_ = now;
}

std::vector<statemachine::LeaveQueue> AbandonedWaits::due(paxos::Tick now,
                                                          const AbsentSince& absent_since) {
    std::vector<statemachine::LeaveQueue> commands;
    if (places_.empty() || now - checked_at_ < check_interval_ms) return commands;
    if (now - checked_at_ > pause_ms) observing_since_ = now;
    checked_at_ = now;
    paxos::Tick executed_until = now;
    for (const auto& [ticket, arrival] : unexecuted_)
        executed_until = std::min(executed_until, arrival);
    for (auto& [number, place] : places_) {
        const statemachine::Waiter& waiter = *place.waiter;
        const auto since = absent_since(waiter);
        if (!since || !place.absent_since) place.absent_since = since;
        const bool is_due = place.absent_since && now >= place.retry_at &&
                            executed_until >= std::max(*place.absent_since, observing_since_) +
                                                  static_cast<std::uint64_t>(waiter.leave_after);
        if (!is_due || commands.size() == leaves_per_check_max) continue;
        place.retry_at = now + retry_interval_ms;
        commands.push_back({waiter.lock, waiter.session, waiter.attempt, waiter.member});
    }
    return commands;
}

using statemachine::Applied;
using statemachine::Command;
using statemachine::LockGranted;
using statemachine::LockHeld;
using statemachine::LockQueued;
using statemachine::Outcome;
using statemachine::Revision;
using statemachine::SessionId;

LockWaits::LockWaits(const Context& context, const PeerHealth& peers, Turn& turn)
    : context_(context),
      peers_(peers),
      turn_(turn),
      admission_(context.config.limits.lock_admission) {
    for (const auto& waiter : context.machine.waiters()) abandoned_.track(waiter);
}

void LockWaits::drop_wait_under_load(Command& command) const {
    const bool is_full = size_ >= context_.config.limits.waits;
    if (!is_full && admission_.lanes_for(command, context_.machine).empty()) return;
    if (auto* one = std::get_if<statemachine::AcquireLock>(&command)) one->wait = 0;
    if (auto* several = std::get_if<statemachine::AcquireLocks>(&command)) several->wait = 0;
}

LockAdmissionQueue::Lanes LockWaits::on_arrival(std::uint64_t ticket, const Command& command) {
    const auto acquire = acquire_of(command);
    if (acquire && acquire->wait > 0) abandoned_.on_arrived(ticket, context_.now);
    auto lanes = admission_.lanes_for(command, context_.machine);
    if (lanes.empty()) admission_.record_bypass(ticket, command);
    return lanes;
}

void LockWaits::on_done(std::uint64_t ticket) {
    abandoned_.on_resolved(ticket);
    admission_.on_done(ticket);
}

void LockWaits::add(Client client, const Command& command, const Applied& applied) {
    const statemachine::Machine& machine = context_.machine;
    const statemachine::Acquire acquire = acquire_of(command).value();
    const auto& queued = std::get<LockQueued>(applied.outcome);
    const std::string& lock = acquire.locks.front().name;
    const bool opened = queued.session != 0;
    const SessionId session = opened ? queued.session : acquire.session;
    Wait wait{std::move(client), queued.attempt, opened, applied.certified};

    const auto waiter = machine.waiter(lock, session);
    if (!waiter) {
        // This is a repeat of a wait that has already ended.
        Place ended{.session = session, .lock = lock};
        if (acquire.run) ended.run = statemachine::with_label(*acquire.run, machine.globals().time);
        Outcome end = outcome_of(wait, ended, nullptr);
        // A session that was granted several locks may have released one of the others since.
        auto over = std::holds_alternative<LockGranted>(end)
                        ? statemachine::superseding_outcome(machine, command, end)
                        : std::nullopt;
        if (!over) return respond(wait, std::move(end), applied.repeated);
        return turn_.respond(wait.client.ticket, Executed{.revision = applied.revision,
                                                          .repeated = applied.repeated,
                                                          .outcome = *std::move(over),
                                                          .applied = machine.revision(),
                                                          .over = true,
                                                          .certified = applied.certified});
    }
    if (waiter->attempt != wait.attempt) {
        // The wait now belongs to a later request, whose timeout does not apply to this one.
        LockHeld held = held_by_others(lock);
        held.position = machine.position(lock, session);
        return respond(wait, std::move(held), applied.repeated);
    }
    abandoned_.on_request(waiter->place);
    disconnected_.erase(waiter->place);
    Place& place = places_[waiter->place];
    place.session = session;
    place.lock = lock;
    place.run = waiter->details.run;
    place.waits.push_back(std::move(wait));
    ++size_;
}

void LockWaits::on_applied(const Command& command, const Applied& applied) {
    for (const auto& event : applied.waits) {
        if (const auto* queued = std::get_if<statemachine::WaitQueued>(&event)) {
            on_queued(queued->waiter, applied.outcome);
        } else {
            on_ended(std::get<statemachine::WaitEnded>(event).place, command, applied.outcome);
        }
    }
}

// If the session has asked again, it keeps its place, and the earlier requests get their response
// at once. Their timeouts no longer run, so nothing would complete them later.
void LockWaits::on_queued(const statemachine::Ptr<statemachine::Waiter>& waiter,
                          const Outcome& outcome) {
    abandoned_.track(waiter);
    const auto found = places_.find(waiter->place);
    if (found == places_.end()) return;
    Place& place = found->second;
    LockHeld held = held_by_others(place.lock);
    if (const auto* queued = std::get_if<LockQueued>(&outcome)) held.position = queued->position;
    size_ -= std::erase_if(place.waits, [&](const Wait& wait) {
        if (wait.attempt >= waiter->attempt) return false;
        respond(wait, held);
        return true;
    });
    if (place.waits.empty()) places_.erase(found);
}

void LockWaits::on_ended(Revision place, const Command& command, const Outcome& outcome) {
    abandoned_.forget(place);
    disconnected_.erase(place);
    const auto node = places_.extract(place);
    if (node.empty()) return;
    const Place& ended = node.mapped();
    // If the session's own command ended the wait without a grant, its outcome says why.
    SessionId actor = 0;
    if (const auto* leave = std::get_if<statemachine::LeaveQueue>(&command)) actor = leave->session;
    if (const auto acquire = acquire_of(command)) actor = acquire->session;
    const auto* refusal = actor == ended.session ? std::get_if<LockHeld>(&outcome) : nullptr;
    for (const Wait& wait : ended.waits) respond(wait, outcome_of(wait, ended, refusal));
    size_ -= ended.waits.size();
}

Outcome LockWaits::outcome_of(const Wait& wait, const Place& place, const LockHeld* refusal) const {
    const SessionId session = place.session;
    const statemachine::Jobs& jobs = context_.machine.jobs();
    if (const auto own = context_.machine.holder(place.lock, session))
        return jobs.grant_of(*own, true, wait.opened_session ? session : 0);
    if (refusal != nullptr) return *refusal;
    if (place.run) {
        if (auto refused = jobs.refusal(place.lock, *place.run)) return *std::move(refused);
    }
    // The client never knew a session that was opened for its wait. It only learns that it did not
    // get the lock.
    const auto found = context_.machine.session(session);
    const bool has_ended = found == nullptr || found->dismissed != 0;
    if (has_ended && !wait.opened_session) return statemachine::SessionNotFound{session};
    return held_by_others(place.lock);
}

LockHeld LockWaits::held_by_others(const std::string& lock) const {
    LockHeld held;
    const auto view = context_.machine.lock(lock, {.holders = 1, .waiters = 0});
    if (view && !view->holders.empty()) {
        held.holder = view->holders.front()->session;
        held.token = view->holders.front()->token;
        held.others = view->holder_count - 1;
    }
    return held;
}

void LockWaits::respond(const Wait& wait, Outcome outcome, bool repeated) {
    const Revision applied = context_.machine.revision();
    const auto* granted = std::get_if<LockGranted>(&outcome);
    const Revision revision = granted != nullptr ? granted->token : applied;
    turn_.respond(wait.client.ticket, Executed{.revision = revision,
                                               .repeated = repeated,
                                               .outcome = std::move(outcome),
                                               .applied = applied,
                                               .certified = wait.certified});
}

void LockWaits::expire(const Expiry& expiry) {
    for (auto it = places_.begin(); it != places_.end();) {
        size_ -= std::erase_if(it->second.waits, [&](const Wait& wait) {
            const Client& client = wait.client;
            const bool has_gone = client.asker && client.asker->expired();
            if (has_gone) disconnected_.insert(it->first);
            if (!expiry.is_past(client.deadline) && !has_gone && !expiry.is_cut_off) return false;
            if (client.takes_over && !has_gone && !expiry.is_cut_off && !expiry.has_left) {
                const Place& place = it->second;
                const auto position = context_.machine.position(place.lock, place.session);
                respond(wait, LockQueued{wait.attempt, position, place.session});
            } else {
                turn_.respond(client.ticket, Failure{Failure::Kind::outcome_unknown});
            }
            return true;
        });
        it = it->second.waits.empty() ? places_.erase(it) : std::next(it);
    }
}

// Each member knows which of its own requests are open. The leader acts for a silent member.
std::vector<statemachine::LeaveQueue> LockWaits::due_removals() {
    if (abandoned_.empty()) return {};
    const auto unasked = [this](const statemachine::Waiter& waiter) -> std::optional<paxos::Tick> {
        const bool is_own = waiter.member == context_.self().number;
        // Only a closed connection shows that a client has gone. After a member's failure or a lost
        // response, the client may take long to notice.
        std::uint64_t grace_ms = 0;
        if (!(is_own && disconnected_.contains(waiter.place))) {
            if (!is_opening_wait(waiter)) {
                // A session that exists only for its locks expires if the client has gone.
                const auto session = context_.machine.session(waiter.session);
                if (session != nullptr && session->ends_with_locks) return std::nullopt;
            } else if (!waiter.idempotency_key.empty() && waiter.leave_after < failover_ms) {
                grace_ms = static_cast<std::uint64_t>(failover_ms - waiter.leave_after);
            }
        }
        if (is_own) {
            if (places_.contains(waiter.place)) return std::nullopt;
            return context_.now + grace_ms;
        }
        const paxos::Tick heard = std::max(
            context_.term.began_at(), peers_.last_contact({waiter.member}).value_or(paxos::Tick{}));
        const bool is_silent = context_.now - heard > PeerHealth::overdue_ms;
        if (!context_.term.is_established() || !is_silent) return std::nullopt;
        return heard + grace_ms;
    };
    return abandoned_.due(context_.now, unasked);
}

}  // namespace gavel::core
