#include "api/write/reauthorisation.h"

#include <variant>

#include "api/access/authorisation.h"

namespace gavel::api {
namespace {

// Returns whether the caller's certificate now proves another identity, or none. A request that
// began anonymously continues, whichever identity its certificate has gained.
bool has_lost_its_certificate(const Call& call) {
    const Principal& who = call.auth.principal;
    return who.caller.by == statemachine::Caller::By::certificate &&
           who.rights->id() != statemachine::anonymous_id &&
           call.services.gateway.access()->rights_of(who.caller)->id() != who.rights->id();
}

std::optional<Problem> denial_of_outcome(Call& call, const core::Executed& executed) {
    const auto& outcome = executed.outcome;
    if (const auto* denied = std::get_if<statemachine::Denied>(&outcome))
        return problem_of(call, *denied);
    // A lock wait that loses its permission ends with the same outcome as one that times out.
    const bool may_have_waited = std::holds_alternative<statemachine::LockHeld>(outcome) ||
                                 std::holds_alternative<statemachine::SessionNotFound>(outcome);
    if (may_have_waited && has_lost_its_certificate(call))
        return problem_of(call, {.why = statemachine::Denied::Why::unproved});
    // The command that found a repeat may have needed fewer permissions than the request does.
    if (executed.repeated || may_have_waited) return recheck_access(call);
    if (!call.auth.is_enforced || !std::holds_alternative<statemachine::LockGranted>(outcome))
        return std::nullopt;
    // A retry with another access token may have kept the wait alive. The caller is checked as it
    // was submitted, because the lock is granted to that caller.
    const auto rights = call.services.gateway.access()->rights_of(call.auth.principal.caller);
    if (rights != nullptr && !rights->denial(call.auth.needs, 0)) return std::nullopt;
    return recheck_access(call);
}

}  // namespace

std::optional<Problem> reauthorise(Call& call, const core::Executed& executed) {
    if (auto denial = denial_of_outcome(call, executed)) return denial;
    const auto* reached = std::get_if<statemachine::LimitReached>(&executed.outcome);
    using What = statemachine::LimitReached::What;
    if (reached != nullptr && reached->what >= What::own_sessions &&
        reached->what <= What::own_tokens)
        call.auth.denial_reason = to_problem(executed.outcome).detail;
    return std::nullopt;
}

}  // namespace gavel::api
