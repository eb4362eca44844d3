#pragma once

#include <string_view>

#include "api/call.h"

// An error reveals holders, deadlock cycles, quota usage and schemas only as far as the caller may
// read them.
namespace gavel::api {

// Returns the caller's rights in this member's latest access state, or null if its token is
// invalid.
statemachine::Ptr<statemachine::Rights> current_rights(const Call& call);

// Removes what the caller may not read from `problem`, which describes the whole outcome.
Problem redact(const Call& call, const statemachine::Outcome& outcome, Problem problem);

// Returns whether the caller may see the schema that governs the key.
bool may_see_schema_of(const Call& call, std::string_view key);

// Returns whether the caller may list its own sessions. All callers without a token share the
// sessions of the anonymous identity and may end them without any right, so only their IDs protect
// these sessions.
bool may_list_own_sessions(const statemachine::Rights& rights);

// This header says that the caller's rights cover only part of the request. It does not depend on
// whether hidden data exists.
inline constexpr std::string_view partial_field = "Gavel-Partial: true\r\n";
Response mark_partial_if(bool is_partial, Response response);

}  // namespace gavel::api
