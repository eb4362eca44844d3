#pragma once

#include <string_view>

#include "api/call.h"

// A refusal tells of holders, cycles, usage and schemas only what its caller may read.
namespace gavel::api {

// `problem` tells all of the outcome.
Problem discreet(const Call& call, const statemachine::Outcome& outcome, Problem problem);

// Whether the caller may be told the schema that governs the key.
bool may_see_schema_of(const Call& call, std::string_view key);

// Whether the caller may list its own sessions. All callers without a token share those of
// anonymous, and may end them without any right, so only their IDs protect these sessions.
bool may_list_own_sessions(const statemachine::Rights& rights);

// Says that the rights do not cover the question, whatever is there.
inline constexpr std::string_view partial_field = "Gavel-Partial: true\r\n";
Response partial_if(bool is_partial, Response response);

}  // namespace gavel::api
