#include "statemachine/client_response.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace gavel::statemachine {

namespace {

// What an acquire asks for.
struct Asked {
    SessionId session{};  // 0: one was made for it.
    std::vector<AcquireLocks::Wanted> locks{};
};

std::optional<Asked> asked_by(const Command& command) {
    if (const auto* one = std::get_if<AcquireLock>(&command)) {
        return Asked{one->session, {{.name = one->name, .mode = one->mode, .limit = one->limit}}};
    }
    const auto* several = std::get_if<AcquireLocks>(&command);
    if (several == nullptr) return std::nullopt;
    return Asked{several->session, several->locks};
}

StaleToken no_longer_held(const Machine& state, const std::string& lock) {
    const auto now = state.lock(lock, {.holders = 0, .waiters = 0});
    return {now ? now->latest_token : 0};
}

std::optional<Outcome> lost_since(const Machine& state, const Asked& asked, const Outcome& first) {
    if (const auto* granted = std::get_if<LockGranted>(&first)) {
        const SessionId session = asked.session != 0 ? asked.session : granted->session;
        for (const auto& wanted : asked.locks) {
            // A later request of the session may have taken the place of a wait, and got another
            // mode or limit.
            const auto holder = state.holder(wanted.name, session);
            if (!holder || holder->mode != wanted.mode || holder->limit != wanted.limit ||
                !state.is_live(wanted.name, granted->token, session))
                return no_longer_held(state, wanted.name);
        }
        if (state.session(session) != nullptr) return std::nullopt;
        // It has ended, and a command is yet to free what it held: nobody has that any more.
        return StaleToken{};
    }
    // It ended while it waited. Whoever has never heard of it cannot be told of it.
    const bool was_made = asked.session == 0;
    if (was_made && std::holds_alternative<SessionNotFound>(first)) {
        return no_longer_held(state, asked.locks.front().name);
    }
    return std::nullopt;
}

// Whose end deletes what the command has put.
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

// The kept outcome names the last lock that the session holds or waits for. A client that released
// that one to try again would only cancel its wait.
Outcome naming_a_held_lock(const Machine& state, const Command& command, Outcome outcome) {
    auto* refused = std::get_if<LockRefused>(&outcome);
    const auto* asked = std::get_if<AcquireLocks>(&command);
    if (refused == nullptr || asked == nullptr || refused->reason != LockRefused::Reason::held ||
        state.place(refused->lock, asked->session) == 0) {
        return outcome;
    }
    for (const auto& wanted : asked->locks) {
        if (state.holder(wanted.name, asked->session)) refused->lock = wanted.name;
    }
    return outcome;
}

}  // namespace

std::optional<Outcome> over_since(const Machine& state, const Command& command,
                                  const Outcome& first) {
    if (const auto asked = asked_by(command)) return lost_since(state, *asked, first);
    for (const SessionId session : sessions_of_puts(command, first)) {
        if (state.session(session) == nullptr) return SessionNotFound{session};
    }
    return std::nullopt;
}

Told told(const Machine& state, const Command& command, const Applied& applied) {
    if (std::holds_alternative<LockRefused>(applied.outcome))
        return {naming_a_held_lock(state, command, applied.outcome), applied.revision, false};
    if (!applied.repeated) return {applied.outcome, applied.revision, false};
    if (auto over = over_since(state, command, applied.outcome)) {
        return {*std::move(over), state.applied(), true};
    }
    // Who waited for his lock was granted it later than he asked for it, and holds it now.
    const bool holds = std::holds_alternative<LockGranted>(applied.outcome);
    return {applied.outcome, holds ? state.applied() : applied.revision, false};
}

}  // namespace gavel::statemachine
