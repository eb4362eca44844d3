#include "statemachine/session_cleanup.h"

#include <utility>
#include <vector>

namespace gavel::statemachine {

// A client may repeat the command for a session that it has ended, but not for one that expired.
Outcome SessionCleanup::end(Step& step, const EndSession& command) {
    const auto ending = sessions_.find_ending(command.session);
    const bool by_client = ending && ending->ending == ReleaseReason::session_ended;
    if (!sessions_.contains(command.session) && !by_client) return SessionNotFound{command.session};
    const IdentityId owner = sessions_.at(command.session).owner;
    const bool is_foreign = owner != anonymous_id && owner != step.owner();
    if (!by_client && (command.intervention || is_foreign)) {
        Locks::Names touched;
        const bool stays = dismiss_holder(step, command.session,
                                          command.intervention.value_or(Intervention{}), touched);
        locks_.hand_on(step, std::move(touched));
        if (stays) return LockHeld{.holder = command.session};
    }
    end(step, {&command.session, 1}, ReleaseReason::session_ended);
    const std::size_t left = count_held(command.session);
    if (left > 0) return SessionEnding{left};
    return SessionEnded{};
}

void SessionCleanup::end(Step& step, std::span<const SessionId> ids, ReleaseReason reason) {
    std::vector<SessionId> ending;
    Locks::Names touched;
    std::size_t taken = 0;
    for (const SessionId id : ids) {
        if (taken >= limits_.ended_per_command) break;
        if (!sessions_.may_own(id)) continue;
        taken += 1 + locks_.claim_of(id).size() + keys_.count_of(id);
        if (sessions_.contains(id)) {
            sessions_.end(step, id, reason);
            locks_.leave_queues(step, id, touched);
        }
        ending.push_back(id);
    }
    std::size_t budget = limits_.ended_per_command;
    for (const SessionId id : ending) budget -= release(step, id, budget, touched);
    locks_.hand_on(step, std::move(touched));
}

// Returns whether the session stays until it has released its locks, or expires.
bool SessionCleanup::dismiss_holder(Step& step, SessionId id, const Intervention& intervention,
                                    Locks::Names& touched) {
    if (step.level < one_holder_level) return false;
    // The keys of a Consul session are its locks. Without a TTL, it might never give them up.
    const Session& session = sessions_.at(id);
    const bool holds_locks = session.consul ? session.has_ttl() && keys_.count_of(id) > 0
                                            : !locks_.claim_of(id).held.empty();
    if (!holds_locks) return false;
    // Even an immediate end records who caused it.
    locks_.dismiss(step, id, intervention.author, intervention.reason, touched);
    return !intervention.is_immediate;
}

void SessionCleanup::revoke(Step& step, std::vector<SessionId> ids,
                            const Intervention& intervention, Locks::Names touched) {
    std::erase_if(ids,
                  [&](SessionId id) { return dismiss_holder(step, id, intervention, touched); });
    for (const SessionId id : ids) {
        sessions_.end(step, id, ReleaseReason::session_expired);
        locks_.leave_queues(step, id, touched);
    }
    std::size_t budget = limits_.ended_per_command;
    for (const SessionId id : ids) budget -= release(step, id, budget, touched);
    locks_.hand_on(step, std::move(touched));
}

void SessionCleanup::end_unclaimed(Step& step) {
    std::size_t budget = limits_.ended_per_command;
    Locks::Names none;
    for (const SessionId id : std::exchange(step.unclaimed, {})) {
        const auto session = sessions_.find(id);
        if (session == nullptr || !session->ends_with_locks) continue;
        if (locks_.claim_of(id).size() != 0) continue;
        sessions_.end(step, id, ReleaseReason::session_ended);
        budget -= release(step, id, budget, none);
    }
}

std::size_t SessionCleanup::count_held(SessionId id) const {
    return locks_.claim_of(id).held.size() + keys_.count_of(id);
}

// Returns how many keys and locks it released. The keys go first, so that the next holder of a lock
// does not see what the previous one announced.
std::size_t SessionCleanup::release(Step& step, SessionId id, std::size_t budget,
                                    Locks::Names& touched) {
    const auto session = sessions_.find_ending(id);
    if (!session || !session->ending) return 0;  // The command names it twice.
    const ReleaseReason reason = *session->ending;
    const DurationMs delay = reason == ReleaseReason::session_expired ? session->lock_delay : 0;
    const auto keys = keys_.end_session(step, *session, budget);
    for (const auto& key : keys) {
        if (key->marks.holder != 0) delays_.begin(step, key->key, *session);
    }
    std::size_t released = keys.size();
    released += locks_.free_held(step, id, reason, delay, budget - released, touched);
    if (count_held(id) == 0) sessions_.close(step, id);
    return released;
}

}  // namespace gavel::statemachine
