#pragma once

#include <chrono>
#include <functional>
#include <optional>

#include "api/call.h"

// How a request is let through. This member's own book refuses early, so that forbidden writes fill
// no log. The judgement that counts comes where the request takes effect: in the state machine for
// a command, and in query() and read() for what is read.
namespace gavel::api {

struct Route;

// Before anything else is done with a request. `before` is the call's last one, or empty.
void begin_pass(Call& call, const WireProofs& wire, const Request& before,
                std::chrono::steady_clock::time_point now);
// Identifies the caller by this member's newest book: due when a request has waited for its turn.
void look_at_book(Call& call);
// Has the route's resource answer, or refuses.
void admit(const CallPtr& call, const Route& route);

// From now on the call needs that. `then` is not called if it is refused.
void require(const CallPtr& call, statemachine::Needs needs,
             const std::function<void(const CallPtr&)>& then);
// Whether this member's book allows the command. From now on the call needs what it needs.
bool may_submit_at_once(Call& call, const statemachine::Command& command);
// After a no: looks at the state, and refuses or calls `then`.
void submit_on_second_look(const CallPtr& call, const statemachine::Command& command,
                           std::function<void(const CallPtr&)> then);

// By this member's newest book: for whatever answers later than its query ran.
std::optional<Problem> objection_now(Call& call);
Problem problem_of(const Call& call, const statemachine::Denied& denied);
Response refusal_of_caller(Call& call, const Problem& problem);
// Answers with the problem, or ends the call's stream with it.
void refuse_caller(const CallPtr& call, const Problem& problem);

}  // namespace gavel::api
