#include "statemachine/repeats.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace gavel::statemachine {

namespace {

// What an acquire asks for.
struct Asked {
    SessionId session{};  // 0: one was made for it.
    std::vector<std::string> locks{};
    std::vector<LockMode> modes{};  // Of each.
};

std::optional<Asked> asked_by(const Command& command) {
    if (const auto* one = std::get_if<AcquireLock>(&command)) {
        return Asked{one->session, {one->name}, {one->mode}};
    }
    const auto* several = std::get_if<AcquireLocks>(&command);
    if (several == nullptr) return std::nullopt;
    Asked asked{several->session};
    for (const auto& wanted : several->locks) {
        asked.locks.push_back(wanted.name);
        asked.modes.push_back(wanted.mode);
    }
    return asked;
}

StaleToken no_longer_held(const Machine& state, const std::string& lock) {
    const auto now = state.lock(lock, {.holders = 0, .waiters = 0});
    return {now ? now->latest_token : 0};
}

std::optional<Outcome> lost_since(const Machine& state, const Asked& asked, const Outcome& first) {
    if (const auto* granted = std::get_if<LockGranted>(&first)) {
        const SessionId session = asked.session != 0 ? asked.session : granted->session;
        for (std::size_t i = 0; i < asked.locks.size(); ++i) {
            const std::string& lock = asked.locks[i];
            // A later request of the session may have taken the place of a wait, and got another
            // mode.
            const auto holder = state.holder(lock, session);
            if (!holder || holder->mode != asked.modes[i] ||
                !state.is_live(lock, granted->token, session))
                return no_longer_held(state, lock);
        }
        if (state.session(session) != nullptr) return std::nullopt;
        // It has ended, and a command is yet to free what it held: nobody has that any more.
        return StaleToken{};
    }
    // It ended while it waited. Whoever has never heard of it cannot be told of it.
    const bool was_made = asked.session == 0;
    if (was_made && std::holds_alternative<SessionNotFound>(first)) {
        return no_longer_held(state, asked.locks.front());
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
    if (!applied.repeated) return {applied.outcome, applied.revision, false};
    if (auto over = over_since(state, command, applied.outcome)) {
        return {*std::move(over), state.applied(), true};
    }
    // Who waited for his lock was granted it later than he asked for it, and holds it now.
    const bool holds = std::holds_alternative<LockGranted>(applied.outcome);
    return {applied.outcome, holds ? state.applied() : applied.revision, false};
}

}  // namespace gavel::statemachine
