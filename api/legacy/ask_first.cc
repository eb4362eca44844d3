#include "api/legacy/ask_first.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <utility>
#include <variant>
#include <vector>

#include "api/resources/resources.h"
#include "api/write/write.h"

namespace gavel::api::level_8 {
namespace {

using statemachine::ChangeAccess;
using statemachine::Command;
using statemachine::EndSession;
using statemachine::Intervention;
using statemachine::Machine;
using statemachine::SessionId;
using AccessBefore = statemachine::Ptr<statemachine::AccessState>;

Command command_that_stops(const Machine& state, SessionId session,
                           const Intervention& intervention) {
    const auto held = state.held_by(session, 1);
    if (held.empty()) return EndSession{session};
    return statemachine::ReleaseLock{.name = held.front(),
                                     .session = session,
                                     .force = true,
                                     .reason = intervention.reason,
                                     .author = intervention.author,
                                     .asks_first = true};
}

// Returns the sessions that the change has revoked. Those without locks come first, or they could
// be granted the locks that the others release.
std::vector<SessionId> sessions_to_stop(const Machine& state, const ChangeAccess& command,
                                        const statemachine::AccessState& before) {
    auto sessions = state.sessions_revoked_by(command, before);
    // A Consul session could only be ended at once.
    std::erase_if(sessions,
                  [&](SessionId id) { return state.session(id)->consul && !command.now; });
    std::stable_partition(sessions.begin(), sessions.end(),
                          [&](SessionId id) { return state.held_count_of(id) == 0; });
    return sessions;
}

// Calls `then` on the HTTP thread with what `take` returns for the current state. The change may
// have taken the caller's own rights away, so this is not a query().
template <class Take, class Then>
void read_after_change(const CallPtr& call, const Take& take, const Then& then) {
    call->services.gateway.read(
        {.timeout = call->services.options.request_timeout},
        [=](const Machine* state, std::optional<core::Failure> failure) {
            auto& mailbox = call->services.mailbox;
            if (state != nullptr)
                return mailbox.post([then, taken = take(*state)] { then(taken); });
            mailbox.post(
                [=] { respond(call, to_problem(failure.value_or(core::Failure{}), true)); });
        });
}

struct Stops {
    std::vector<SessionId> sessions{};
    Intervention intervention{};
    Task done{};
};

// Stops the sessions from `next` on. Each command is chosen just before it is submitted, because
// the session may have acquired a lock in the meantime.
void stop_sessions(const CallPtr& call, const std::shared_ptr<const Stops>& stops,
                   std::size_t next) {
    if (next == stops->sessions.size()) return stops->done();
    const auto proceed = [=](const CallPtr&, const core::SubmitResult& result) {
        if (const auto* failure = std::get_if<core::Failure>(&result))
            return respond(call, to_problem(*failure, true));
        stop_sessions(call, stops, next + 1);
    };
    read_after_change(
        call,
        [=](const Machine& state) {
            return command_that_stops(state, stops->sessions[next], stops->intervention);
        },
        [=](const Command& stop) { submit_follow_up(call, stop, proceed); });
}

void stop_revoked_sessions(const CallPtr& call, const ChangeAccess& command,
                           const AccessBefore& before, const core::Executed& executed,
                           const Finish& finish) {
    if (!std::holds_alternative<statemachine::AccessChanged>(executed.outcome))
        return finish(call, executed);
    read_after_change(
        call, [=](const Machine& state) { return sessions_to_stop(state, command, *before); },
        [=](const std::vector<SessionId>& sessions) {
            core::Executed counted = executed;
            std::get<statemachine::AccessChanged>(counted.outcome).sessions_ended +=
                sessions.size();
            const Stops stops{sessions, command.intervention, [=] { finish(call, counted); }};
            stop_sessions(call, std::make_shared<const Stops>(stops), 0);
        });
}

}  // namespace

void end_session(const CallPtr& call, EndSession command, Finish finish) {
    const auto& rights = call->auth.principal.rights;
    const bool may_be_foreign =
        call->auth.is_enforced && rights != nullptr && rights->is_operator();
    const bool asks = command.intervention ? !command.intervention->is_immediate : may_be_foreign;
    if (!asks) return execute(call, EndSession{command.session}, std::move(finish));
    query(
        call, {.timeout = call->services.options.request_timeout},
        [command, rights, caller = call->auth.principal.caller](const Machine& state) -> Command {
            // The denial of a forced release would reveal the name of the lock.
            if (state.denial(caller, EndSession{command.session}))
                return EndSession{command.session};
            const auto session = state.session(command.session);
            const bool is_own = session == nullptr ||
                                session->owner == statemachine::anonymous_id ||
                                (rights != nullptr && session->owner == rights->id());
            if (is_own && !command.intervention) return command;
            return command_that_stops(state, command.session,
                                      command.intervention.value_or(Intervention{}));
        },
        [finish = std::move(finish)](const CallPtr& back, const Command& stop, std::uint64_t) {
            execute(back, stop, finish);
        });
}

void change_access(const CallPtr& call, const ChangeAccess& command, Finish finish) {
    ChangeAccess first{command.change, command.precondition, command.intervention.is_immediate};
    if (first.now) return execute(call, std::move(first), std::move(finish));
    query(
        call, {.timeout = call->services.options.request_timeout},
        [](const Machine& state) { return state.access(); },
        [=](const CallPtr& back, const AccessBefore& before, std::uint64_t) {
            execute(back, first, [=](const CallPtr& changer, const core::Executed& executed) {
                stop_revoked_sessions(changer, command, before, executed, finish);
            });
        });
}

}  // namespace gavel::api::level_8
