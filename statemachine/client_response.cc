#include "statemachine/client_response.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "statemachine/jobs/labels.h"
#include "statemachine/rules/rules.h"

namespace gavel::statemachine {

namespace {

StaleToken stale_token_of(const Machine& state, const std::string& lock) {
    const auto current = state.lock(lock, {.holders = 0, .waiters = 0});
    return {current ? current->latest_token : 0};
}

std::optional<Outcome> lost_grant_outcome(const Machine& state, const Acquire& request,
                                          const Outcome& first) {
    if (const auto* granted = std::get_if<LockGranted>(&first)) {
        const SessionId session = request.session != 0 ? request.session : granted->session;
        for (const auto& wanted : request.locks) {
            // A later request of the session may have replaced the wait and obtained another mode,
            // limit or run.
            const auto holder = state.holder(wanted.name, session);
            if (!holder || holder->mode != wanted.mode || holder->limit != wanted.limit ||
                !repeats_terms(request.run, holder->details.run) ||
                !state.is_live(wanted.name, granted->token, session))
                return stale_token_of(state, wanted.name);
        }
        if (state.session(session) != nullptr) return std::nullopt;
        // The session has ended, and a later command will release its locks. There is no valid
        // token.
        return StaleToken{};
    }
    // The session ended during the wait. The client never learned of a session that its acquire
    // created, so the response must not name it.
    const bool created_session = request.session == 0;
    if (created_session && std::holds_alternative<SessionNotFound>(first)) {
        return stale_token_of(state, request.locks.front().name);
    }
    return std::nullopt;
}

// Returns the sessions to which the command has attached ephemeral keys.
std::vector<SessionId> sessions_of_puts(const Command& command, const Outcome& first) {
    std::vector<SessionId> sessions;
    const auto add = [&](SessionId session) {
        if (session != 0) sessions.push_back(session);
    };
    const auto* put = std::get_if<PutKey>(&command);
    if (put != nullptr && std::holds_alternative<KeyPut>(first)) add(put->session);
    const auto* transact = std::get_if<Transact>(&command);
    const auto* transacted = std::get_if<Transacted>(&first);
    if (transact == nullptr || transacted == nullptr) return sessions;
    for (const auto& operation : transacted->succeeded ? transact->then : transact->otherwise) {
        if (const auto* each = std::get_if<PutOperation>(&operation)) add(each->session);
    }
    return sessions;
}

// The stored outcome names the last lock that the session holds or waits for. This function prefers
// a held lock, because a client that released an awaited one in order to retry would only cancel
// its wait.
Outcome prefer_held_lock(const Machine& state, const Command& command, Outcome outcome) {
    auto* refused = std::get_if<LockRefused>(&outcome);
    const auto* request = std::get_if<AcquireLocks>(&command);
    if (refused == nullptr || request == nullptr || refused->reason != LockRefused::Reason::held ||
        state.place(refused->lock, request->session) == 0) {
        return outcome;
    }
    for (const auto& wanted : request->locks) {
        if (state.holder(wanted.name, request->session)) refused->lock = wanted.name;
    }
    return outcome;
}

}  // namespace

std::optional<Outcome> superseding_outcome(const Machine& state, const Command& command,
                                           const Outcome& first) {
    if (const auto request = acquire_of(command)) return lost_grant_outcome(state, *request, first);
    for (const SessionId session : sessions_of_puts(command, first)) {
        if (state.session(session) == nullptr) return SessionNotFound{session};
    }
    return std::nullopt;
}

ClientResponse client_response(const Machine& state, const Command& command,
                               const Applied& applied) {
    if (std::holds_alternative<LockRefused>(applied.outcome))
        return {prefer_held_lock(state, command, applied.outcome), applied.revision, false};
    if (!applied.repeated) return {applied.outcome, applied.revision, false};
    if (auto superseding = superseding_outcome(state, command, applied.outcome)) {
        return {*std::move(superseding), state.revision(), true};
    }
    // A waiter was granted its lock after the revision of its request, and holds it now.
    const bool holds = std::holds_alternative<LockGranted>(applied.outcome);
    return {applied.outcome, holds ? state.revision() : applied.revision, false};
}

}  // namespace gavel::statemachine
